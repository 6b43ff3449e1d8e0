using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace AspireElection.MigratingApp;

/// <summary>A model with one entity, with its migration and snapshot.</summary>
internal sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) => DescribeModel(modelBuilder);

    private static void DescribeModel(ModelBuilder model)
    {
        var item = model.Entity("Item").ToTable("items_1");
        item.Property<Guid>("id").HasColumnType("uuid");
        item.Property<string>("name").HasColumnType("text");
        item.HasKey("id");
    }

    [DbContext(typeof(ShopContext))]
    [Migration("20260101000000_Items")]
    internal sealed class Items : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) =>
            migrationBuilder.Sql("CREATE TABLE items_1 (id uuid PRIMARY KEY, name text)");
    }

    [DbContext(typeof(ShopContext))]
    internal sealed class Snapshot : ModelSnapshot
    {
        protected override void BuildModel(ModelBuilder modelBuilder) => DescribeModel(modelBuilder);
    }
}
