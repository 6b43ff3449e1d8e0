using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace AspireElection.NetworkNode;

internal sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options);

[DbContext(typeof(ShopContext)), Migration("20260101000000_Note")]
internal sealed class AddNote : Migration
{
    /// <summary>Locks the table. Only the first attempt is slow, because a sequence is not rolled back.</summary>
    public const string Sql = "ALTER TABLE orders ADD note text; SELECT pg_sleep(600) WHERE nextval('attempts') = 1";

    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(Sql);
}
