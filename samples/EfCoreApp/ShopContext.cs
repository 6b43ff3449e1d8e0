using Microsoft.EntityFrameworkCore;

namespace EfCoreApp;

internal sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    public DbSet<Report> Reports => Set<Report>();
}

internal sealed class Report
{
    public int Id { get; set; }

    public required string Author { get; set; }
}
