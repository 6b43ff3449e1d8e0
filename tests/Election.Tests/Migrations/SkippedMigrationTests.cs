using System.Reflection;
using System.Reflection.Emit;
using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.EntityFrameworkCore;
using AspireElection.Tests.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Migrations;

/// <summary>
/// Migration classes that EF Core does not find. They are emitted, because one in this assembly would fail other tests.
/// </summary>
public sealed class SkippedMigrationTests
{
    private readonly ModuleBuilder _module =
        AssemblyBuilder.DefineDynamicAssembly(new("Migrations"), AssemblyBuilderAccess.Run).DefineDynamicModule("Main");

    [Theory]
    [InlineData(null, null)]
    [InlineData(null, "2_AddNote")]
    [InlineData(typeof(Shop), null)]
    public async Task A_migration_that_lacks_an_attribute_fails_the_start(Type? context, string? id)
    {
        Define("Orders", typeof(Shop), "1_Orders");
        Define("AddNote", context, id);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(StartAsync);

        Assert.Contains("would skip the migration AddNote", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_base_class_and_the_migrations_of_another_context_are_accepted()
    {
        Define("Orders", typeof(Shop), "1_Orders", parent: Define("Base", context: null, id: null));
        Define("Foreign", typeof(DbContext), id: null);

        Assert.Null(await Record.ExceptionAsync(StartAsync));
    }

    private Type Define(string name, Type? context, string? id, Type? parent = null)
    {
        var type = _module.DefineType(name, TypeAttributes.Public, parent ?? typeof(EmptyMigration));
        if (context is not null)
            type.SetCustomAttribute(new(typeof(DbContextAttribute).GetConstructor([typeof(Type)])!, [context]));

        if (id is not null)
            type.SetCustomAttribute(new(typeof(MigrationAttribute).GetConstructor([typeof(string)])!, [id]));

        return type.CreateType();
    }

    private async Task StartAsync()
    {
        using var folder = new LockFolder();
        await using var store = new InProcessStore();
        await using var replica = new Replica("one", store, election => election.AddMigrations<Shop>().Services
            .AddDbContext<Shop>(options => ShopHost.AllowManyProviders(options).UseSqlite(
                $"Data Source={Path.Combine(folder.Path, "shop.db")};Pooling=false",
                sqlite => sqlite.MigrationsAssembly(_module.Assembly))));
        await replica.StartAsync();
    }

    public abstract class EmptyMigration : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder)
        {
        }
    }

    public sealed class Shop(DbContextOptions<Shop> options) : DbContext(options);
}
