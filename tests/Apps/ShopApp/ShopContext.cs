using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Npgsql.EntityFrameworkCore.PostgreSQL.Metadata;

namespace AspireElection.ShopApp;

internal sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        var order = modelBuilder.Entity<Order>().ToTable("orders");
        order.Property(o => o.Id).HasColumnName("id");
        order.Property(o => o.Token).HasColumnName("token");
        order.Property(o => o.Note).HasColumnName("note");
    }
}

internal sealed class Order
{
    public int Id { get; set; }

    public long Token { get; set; }

    public string? Note { get; set; }
}

[DbContext(typeof(ShopContext)), Migration("20260101000000_Orders")]
internal sealed class CreateOrders : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.CreateTable(
        "orders",
        table => new
        {
            id = table.Column<int>()
                .Annotation("Sqlite:Autoincrement", true)
                .Annotation("Npgsql:ValueGenerationStrategy", NpgsqlValueGenerationStrategy.IdentityByDefaultColumn),
            token = table.Column<long>(),
        },
        constraints: table => table.PrimaryKey("pk_orders", order => order.id));
}

[DbContext(typeof(ShopContext)), Migration("20260201000000_Note")]
internal sealed class AddNote : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.AddColumn<string>("note", "orders", nullable: true);
}
