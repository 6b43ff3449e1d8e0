using System.Reflection;
using AspireElection.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>A context whose first migration creates two equal prices, and whose second is supplied by a test.</summary>
/// <remarks>Each project compiles it, because <c>IMigrationsAssembly</c> differs between EF Core 10 and 11.</remarks>
internal sealed class ScriptedContext(DbContextOptions<ScriptedContext> options, Action<MigrationBuilder> change)
    : DbContext(options)
{
    public Action<MigrationBuilder> Change => change;

    /// <summary>Creates a replica of a build. Without a change, it has only the first migration.</summary>
    public static ShopHost CreateHost(Action<DbContextOptionsBuilder> database, Action<MigrationBuilder>? change) =>
        new(database, election => election.AddMigrations<ScriptedContext>().Services
            .AddSingleton(change ?? NoChange)
            .AddDbContext<ScriptedContext>(options =>
                database(ShopHost.AllowManyProviders(options).ReplaceService<IMigrationsAssembly, Migrations>()))
            .AddScoped(services => new ShopContext(services.GetRequiredService<DbContextOptions<ShopContext>>())));

    public static int CountFailures(ShopHost host) => host.Log.AsSpan().Count("job 'migrations' failed");

    private static void NoChange(MigrationBuilder builder)
    {
    }

    [DbContext(typeof(ScriptedContext))]
    [Migration("1_Prices")]
    private sealed class CreatePrices : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("CREATE TABLE prices (id int, code varchar(20), amount bigint)");
            migrationBuilder.Sql("INSERT INTO prices VALUES (1, 'tea', 5), (2, 'tea', 5)");
        }
    }

    [DbContext(typeof(ScriptedContext))]
    [Migration("2_Change")]
    private sealed class ApplyChange(Action<MigrationBuilder> change) : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => change(migrationBuilder);
    }

    private sealed class Migrations(ICurrentDbContext current) : IMigrationsAssembly
    {
        private readonly Action<MigrationBuilder> _change = ((ScriptedContext)current.Context).Change;

        public ModelSnapshot? ModelSnapshot => null;

        public Assembly Assembly => typeof(ScriptedContext).Assembly;

        IReadOnlyDictionary<string, TypeInfo> IMigrationsAssembly.Migrations =>
            new[] { typeof(CreatePrices), typeof(ApplyChange) }.Take(_change == NoChange ? 1 : 2)
                .ToDictionary(type => type.GetCustomAttribute<MigrationAttribute>()!.Id, type => type.GetTypeInfo());

        public string FindMigrationId(string nameOrId) => nameOrId;

        // EF Core 11 requires this member, which these tests never reach.
        public void AddMigrations(Assembly additionalAssembly) => throw new NotSupportedException();

        public Migration CreateMigration(TypeInfo migrationClass, string activeProvider) =>
            migrationClass == typeof(ApplyChange) ? new ApplyChange(_change) : new CreatePrices();
    }
}
