using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Timing;

namespace AspireElection;

/// <content>Running and awaiting jobs.</content>
public sealed partial class Candidate
{
    private JobAdmission? _admission;

    internal LeaderJobs? Jobs { get; set; }

    /// <summary>Null if the election has no migrations to run.</summary>
    internal Migrator? Migrator { get; set; }

    /// <summary>Null if the candidate does not belong to a host.</summary>
    internal HostStartup? Startup { get; set; }

    /// <summary>Runs a job now, regardless of its schedule. If the job is running, it runs again afterwards. Returns immediately.</summary>
    /// <param name="job">The job's name.</param>
    /// <returns>False if this node does not lead, is resigning or has no such job.</returns>
    public bool TryRunJob(string job)
    {
        if (Migrator is not { } migrator || job != MigrationJob.JobName)
            return IsLeader && Jobs?.TryRun(job) == true;
        if (Leadership is not { ToldToStopBecause: null })
            return false;
        migrator.RunAgain();
        return true;
    }

    /// <summary>
    /// Waits until a job has succeeded on any node: for a job that runs once, the version that this application has; for any other job, its last run.
    /// Call it before the host starts, so that the application serves only afterwards. The log shows what it is waiting for.
    /// </summary>
    /// <remarks>
    /// <para>For the job <c>migrations</c>, this node migrates under a separate lease, and does not campaign until that has succeeded. The leader is not interrupted.</para>
    /// <para>Other jobs run on the leader. If the leader's build does not have the job, this node requests a handover, and returns the leadership if the run fails.</para>
    /// <para>If this call starts the candidate, only the awaited job and the <see cref="JobSchedule.Once"/> jobs before it run until the host has started.</para>
    /// </remarks>
    /// <param name="job">The job's name.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job. A job that fails is retried, and the wait continues.</param>
    /// <exception cref="ArgumentException">This node has no such job.</exception>
    /// <exception cref="InvalidOperationException">The job was skipped, or the store cannot elect before the host has started.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled, or the candidate was stopped.</exception>
    public async Task WaitForJobAsync(string job, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        if (BuildTool.IsRunning)
            return;
        var run = FindJob(job) ?? throw new ArgumentException($"Election '{Election}' has no job '{job}' on this node", nameof(job));
        await (Startup?.SuperviseAsync(this, token => WaitAsync(run, token), cancellationToken) ?? WaitAsync(run, cancellationToken));
    }

    internal JobRun? FindJob(string job) => job == MigrationJob.JobName && Migrator is { } migrator ? migrator.Job : Jobs?.RunOf(job);

    private async Task WaitAsync(JobRun run, CancellationToken cancellationToken)
    {
        // Before the start, so that the candidate never appears as one that could lead.
        var migrated = Migrator?.WaitAsync(mustCheckDatabase: run == Migrator.Job, cancellationToken) ?? Task.CompletedTask;
        StartAheadOfHost();
        await migrated;
        if (run == Migrator?.Job)
            return;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _leaving.Token);
        await new JobWait(this, _with, Jobs!, run).RunAsync(end.Token);
    }

    private void StartAheadOfHost()
    {
        lock (_leaving)
        {
            if (_isStarted || _stopped is not null)
                return;
            _admission = new JobAdmission();
            Jobs?.Admission = _admission;
            Start();
        }
    }

    /// <summary>Makes the application's work wait for the migrations and for the host.</summary>
    private Func<Leadership, Task> WhenAdmitted(Func<Leadership, Task> work) => Migrator is null && _admission is null ? work : async held =>
    {
        await Task.WhenAll(Migrator?.Recorded ?? Task.CompletedTask, _admission?.AllAdmitted ?? Task.CompletedTask).WaitAsync(held.Resigning);
        if (held.IsTrusted)
            await work(held);
    };

    /// <summary>Waits for a term in which the application may work.</summary>
    private async Task<Leadership> UntilLeadingWithMigrationsAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var held = await UntilLeadingAsync(cancellationToken);
            if (Migrator is not { Recorded.IsCompleted: false } migrator)
                return held;
            await Task.WhenAny(migrator.Recorded, held.Told).WaitAsync(cancellationToken);
        }
    }

    string INode.DescribeRunningWork() =>
        Jobs?.All.Where(job => job.IsRunning).Select(job => $"'{job.Name}'").ToList() is { Count: > 0 } running
            ? string.Join(", ", running)
            : $"a {nameof(ElectionOptions.WhileLeading)} function, or a {nameof(Leadership)} that was not disposed";
}
