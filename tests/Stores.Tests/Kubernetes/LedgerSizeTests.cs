using AspireElection.Jobs;
using AspireElection.Stores.Kubernetes;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Kubernetes;

/// <summary>Tests that the records of many failing jobs fit into the annotations of one Lease.</summary>
public sealed class LedgerSizeTests(KubernetesServer server, ITestOutputHelper output) : KubernetesFacts(server)
{
    private static readonly string[] s_words =
        ["Invoice", "Order", "Tenant", "Export", "Price", "Stock", "Ledger", "Report", "Mail", "Customer", "Tax"];

    private readonly Random _random = new(1);

    [Fact]
    public async Task A_hundred_jobs_that_have_failed_for_twenty_nights_in_three_places_fit()
    {
        var store = Store();
        var term = (await store.AcquireAsync(
            new Candidacy(Election, new CandidateId("shop", "1"), TimeSpan.FromMinutes(10)), default)).Term;

        for (var job = 0; job < 100; job++)
        {
            foreach (var entry in CreateRecord($"job-{job}", term.Token).GetEntries(isPartition: false))
                await store.WriteAsync(term, $"jobs/job-{job}{entry.Suffix}", entry.Value, default);
        }

        var jobs = await JobState.ReadAllAsync(store, Election, default);
        Assert.Equal(100, jobs.Count(job => job is { View.ErrorSites.Count: 3, UnfinishedRuns.Count: 20 }));
        var ledger = await LeaseAsync($"{Election}.ledger");
        output.WriteLine($"{ledger!.Metadata.Annotations.Values.Sum(value => value.Length)} characters");
    }

    [Fact]
    public async Task Overlapping_writes_of_200_job_states_share_a_few_requests()
    {
        var requests = 0;
        var counter = new RequestInterceptor(_ =>
        {
            Interlocked.Increment(ref requests);
            return null;
        });
        using var client = new k8s.Kubernetes(Server.Configuration(namespaceName: Namespace), counter);
        await using var store = new KubernetesStore(client, Namespace, Clock);
        var term = new Term(Election, new CandidateId("shop", "1"), 1);

        await Task.WhenAll(
            Enumerable.Range(0, 200).Select(job => store.WriteAsync(term, $"jobs/{job}", "state", default).AsTask()));

        Assert.InRange(requests, 1, 50);
        Assert.Equal(200, (await store.ReadAsync(Election, "jobs/", default)).Count);
    }

    private RecordDraft CreateRecord(string job, long term)
    {
        var state = new JobState { Job = job, Schedule = "0 2 * * * UTC" };
        var draft = new RecordDraft(JobRecord.None with { State = state }, new(), "shop-7d9f8c6b5-x2k4q", term);
        var errors = Enumerable.Range(0, 3).Select(_ => CreateError()).ToList();
        for (var night = 0; night < PastRun.Kept; night++)
        {
            var time = new DateTimeOffset(2026, 3, 1 + night, 2, 0, 0, TimeSpan.Zero);
            var result = errors[night % 3] with
            {
                Duration = TimeSpan.FromTicks(_random.Next()),
                TraceId = _random.GetHexString(32, lowercase: true),
            };
            var run = draft.Describe(time.AddTicks(_random.Next(1_000_000)), result, PastRun.Failed);
            var record = draft.Record.WithAttempt(run with { ScheduledTime = time, Attempts = 1 });
            var backlog = record.Backlog.List(new(time, state.Schedule, PastRun.Failed) { Attempts = 1 });
            var unfinished = record.Unfinished.With(backlog.ListLatest(UnfinishedRun.Kept), record.Runs, run);
            record = record.WithSite(result.Site) with { State = draft.Finish(result), Unfinished = unfinished };
            draft = draft with { Record = record with { Backlog = backlog } };
        }

        return draft;
    }

    private JobResult CreateError()
    {
        var frames = Enumerable.Range(0, ErrorSite.MaxFrames)
            .Select(_ => (Type: $"{Word()}{Word()}Service", Line: _random.Next(500)))
            .Select(at => $"Contoso.Shop.{Word()}.{at.Type}.{Word()}{Word()}Async in {at.Type}.cs:{at.Line}");
        var site = new ErrorSite("System.InvalidOperationException", [.. frames]);
        var message = $"The {Word()} {_random.Next()} of the {Word()} {_random.Next()} has no {Word()}.";
        return new(RunOutcome.Failed, default, message) { ErrorType = site.Type, Site = site };
    }

    private string Word() => s_words[_random.Next(s_words.Length)];
}
