using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace AspireElection.RolloutApp;

internal sealed class ShopV1(DbContextOptions options) : DbContext(options);

internal sealed class ShopV2(DbContextOptions options) : DbContext(options);

internal sealed class BrokenShop(DbContextOptions options) : DbContext(options);

internal sealed class SlowShop(DbContextOptions options) : DbContext(options);

internal abstract class SqlStep(string sql) : Migration
{
    protected const string CreateWork =
        "CREATE TABLE work (id serial PRIMARY KEY, node text NOT NULL, instance uuid NOT NULL)";

    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(sql);
}

[DbContext(typeof(ShopV1)), Migration("20260101000000_Work")]
internal sealed class WorkOfV1() : SqlStep(CreateWork);

[DbContext(typeof(ShopV2)), Migration("20260101000000_Work")]
internal sealed class WorkOfV2() : SqlStep(CreateWork);

[DbContext(typeof(ShopV2)), Migration("20260201000000_Note")]
internal sealed class AddNote() : SqlStep("ALTER TABLE work ADD note text");

[DbContext(typeof(BrokenShop)), Migration("20260301000000_RequireNote")]
internal sealed class RequireNote() : SqlStep("ALTER TABLE work ALTER note SET NOT NULL");

[DbContext(typeof(SlowShop)), Migration("20260301000000_Backfill")]
internal sealed class Backfill() : SqlStep("SELECT pg_sleep(600)");
