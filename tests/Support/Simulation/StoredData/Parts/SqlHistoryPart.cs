using System.Text;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>Two applied SQL files in <c>applied_migrations</c>. The first leader's build has a third.</summary>
/// <param name="encoding">The files' encoding. Only an applied file may be invalid UTF-8.</param>
internal sealed class SqlHistoryPart(Encoding encoding) : FixturePart
{
    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        Write("001_steps.sql", "CREATE TABLE IF NOT EXISTS steps (step integer);\nINSERT INTO steps VALUES (1);\n");
        Write("002_second.sql", "-- Café\r\nINSERT INTO steps VALUES (2);\r\n");
        if (node is { Id: FixtureNode.Current, IsStandby: false })
            Write("003_third.sql", "INSERT INTO steps VALUES (3);\n");

        election.AddSqlMigrations(node.Folder);

        void Write(string file, string sql) =>
            File.WriteAllBytes(Path.Combine(node.Folder, file), encoding.GetBytes(sql));
    }

    public override Task RecordAsync(FixtureNode leader) => leader.Election.WaitForJobAsync("migrations");

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        await leader.Election.WaitForJobAsync("migrations").WaitAsync(TimeSpan.FromSeconds(20));
        await using var query = leader.Services.GetRequiredService<NpgsqlDataSource>()
            .CreateCommand("SELECT array_agg(step ORDER BY step) FROM steps");
        Assert.Equal(new[] { 1, 2, 3 }, await query.ExecuteScalarAsync());
    }
}
