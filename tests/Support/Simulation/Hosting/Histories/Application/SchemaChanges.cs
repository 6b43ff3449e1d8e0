using System.Net.Sockets;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Migrations.Histories;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>The migration steps of one process, each of which applies a change in one transaction.</summary>
internal sealed class SchemaChanges(HostProcess process, ModelDatabase database, SeededRandom random)
{
    public const string Error = "no such column";

    private static readonly TimeSpan QueryTime = TimeSpan.FromMilliseconds(5);

    public void AddTo(ElectionBuilder election)
    {
        foreach (var change in process.Build.Changes)
        {
            if (change.Kind == StepKind.Versioned)
            {
                election.AddMigrations<IServiceProvider>(
                    (_, token) => ApplyAsync(change, token), $"v{change.Version}", $"step-{change.Step}");
            }
            else
            {
                election.AddMigrationStep(_ => new UnversionedStep(this, change));
            }
        }
    }

    private async Task<bool> IsAppliedAsync(Change change, CancellationToken cancellationToken)
    {
        await Task.Delay(QueryTime, process.Clock, cancellationToken);
        return database.Has(change);
    }

    private async Task ApplyAsync(Change change, CancellationToken cancellationToken)
    {
        using var execution = process.Begin(ApplicationPlan.MigrationJob, WorkKind.Migration, cancellationToken);
        var duration = database.Has(change) ? QueryTime : change.Duration;
        await Task.Delay(duration, process.Clock, change.IsCancelable ? cancellationToken : default);
        if (change.IsBroken)
        {
            process.OnMigrationBroken();
            throw new InvalidOperationException(Error);
        }

        if (random.NextBool(database.FailureRate))
        {
            process.HasMetDatabaseOutage = true;
            throw new IOException("The database is starting.", new SocketException((int)SocketError.ConnectionRefused));
        }

        if (process.IsAlive)
            database.Apply(change);

        // A versioned step that returned without its lease would need the operator of the histories of migrations.
        if (change.Kind == StepKind.Versioned)
            cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Imitates SQL files, EF Core migrations, or a function without a version.</summary>
    /// <remarks>The library identifies a real function by its assembly, which both simulated builds share.</remarks>
    private sealed class UnversionedStep(SchemaChanges changes, Change change) : IMigrationStep
    {
        public string Name => $"step-{change.Step}";

        public string Version => $"v{change.Version}";

        public string? VersionedName => null;

        public string? SkipReason => null;

        public bool RunsAtEachStart => change.Kind == StepKind.Unchecked;

        public Task<bool> IsUpToDateAsync(CancellationToken cancellationToken) =>
            RunsAtEachStart ? Task.FromResult(true) : changes.IsAppliedAsync(change, cancellationToken);

        public Task RunAsync(JobContext context, CancellationToken cancellationToken) =>
            changes.ApplyAsync(change, cancellationToken);
    }
}
