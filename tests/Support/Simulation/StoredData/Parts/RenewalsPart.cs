using AspireElection.Stores.Postgres;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>A PostgreSQL term whose session has ended without a release, and the row of its last renewal.</summary>
internal sealed class RenewalsPart : FixturePart
{
    private const string Election = "crashed";

    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(5);

    public override async Task RecordPendingAsync(FixtureNode standby)
    {
        var source = standby.Services.GetRequiredService<NpgsqlDataSource>();
        await using var store = new PostgresStore(source);
        await store.AcquireAsync(new(Election, standby.Election.Id, LeaseDuration), default);
        await ExecuteAsync(
            source,
            $"SELECT pg_terminate_backend(backend_pid, 20000) FROM election_terms WHERE election = '{Election}'");
    }

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        // A renewal is reported only by the server that has recorded it, so this one must pass for that server.
        var source = leader.Services.GetRequiredService<NpgsqlDataSource>();
        await ExecuteAsync(source, $"""
            UPDATE election_terms
            SET server_epoch = (SELECT server_epoch FROM election_terms WHERE election = '{FixtureNode.ElectionName}')
            WHERE election = '{Election}'
            """);
        var age = DateTimeOffset.UtcNow - recorded.RecordedAt;

        var grant = await leader.Election.Store.AcquireAsync(new(Election, leader.Election.Id, LeaseDuration), default);
        await leader.Election.Store.ReleaseAsync(grant.Term, default);

        Assert.False(grant.PreviousTermReleased);
        Assert.NotNull(grant.SinceLastRenewal);
        var earliest = age > TimeSpan.Zero ? age : TimeSpan.Zero;
        Assert.InRange(grant.SinceLastRenewal.Value, earliest, earliest + TimeSpan.FromMinutes(5));
    }

    private static async Task ExecuteAsync(NpgsqlDataSource source, string sql)
    {
        await using var command = source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }
}
