using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Npgsql.EntityFrameworkCore.PostgreSQL.Metadata;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>A context with one migration. Those of its subclasses are separate.</summary>
internal class ShopContext(DbContextOptions options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();
}

internal sealed class ContextWithoutMigrations(DbContextOptions options) : ShopContext(options);

internal sealed class Order
{
    public int Id { get; set; }

    public int Quantity { get; set; }

    public Order? Parent { get; set; }
}

[DbContext(typeof(ShopContext)), Migration("20260101000000_Orders")]
internal sealed class CreateOrders : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.CreateTable(
        "Orders",
        table => new
        {
            Id = table.Column<int>()
                .Annotation("Sqlite:Autoincrement", true)
                .Annotation("Npgsql:ValueGenerationStrategy", NpgsqlValueGenerationStrategy.IdentityByDefaultColumn),
            Quantity = table.Column<int>(),
            ParentId = table.Column<int>(nullable: true),
        },
        constraints: table => table.PrimaryKey("PK_Orders", order => order.Id));
}

/// <summary>A context whose migration and snapshot do not fit SQLite.</summary>
internal sealed class ForeignContext(DbContextOptions options) : ShopContext(options);

[DbContext(typeof(ForeignContext)), Migration("20260101000000_Foreign")]
internal sealed class ForeignMigration : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("CREATE EXTENSION citext");
}

[DbContext(typeof(ForeignContext))]
internal sealed class ForeignSnapshot : ModelSnapshot
{
    protected override void BuildModel(ModelBuilder modelBuilder) => modelBuilder.Entity("Order", order =>
    {
        order.Property<int>("Id").HasColumnType("serial");
        order.HasKey("Id");
        order.ToTable("Orders");
    });
}
