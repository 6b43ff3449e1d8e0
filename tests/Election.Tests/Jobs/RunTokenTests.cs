using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Jobs;

/// <summary>The runs of a job share a token until it is canceled, and every callback on it is called.</summary>
public sealed class RunTokenTests
{
    private static readonly JobSchedule EverySecond = JobSchedule.Every(TimeSpan.FromSeconds(1));

    private readonly List<CancellationToken> _tokens = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_subscription_of_every_run_lasts_until_the_term_ends(bool isPartitioned) =>
        Deployment.Run(async deployment =>
        {
            var runs = 0;
            var subscriptions = 0;
            var replica = await deployment.StartAsync(election => _ = isPartitioned
                ? election.AddPartitionedJob("job", EverySecond, 1, SubscribeAsync)
                : election.AddLeaderJob("job", EverySecond, SubscribeAsync));
            await deployment.DelayAsync(40);
            GC.Collect();
            Assert.InRange(runs, 20, 41);
            Assert.Equal(runs, subscriptions);

            await deployment.StopAsync(replica);

            Assert.Equal(0, subscriptions);

            Task SubscribeAsync(JobContext context, CancellationToken token)
            {
                runs++;
                subscriptions++;
                token.Register(() => subscriptions--);
                return Task.CompletedTask;
            }
        });

    [Fact]
    public void A_time_limit_cancels_the_token_of_earlier_runs_and_later_runs_share_a_new_one() =>
        Deployment.Run(async deployment =>
        {
            var retry = new JobRetry { TimeLimit = TimeSpan.FromSeconds(2) };
            await deployment.StartAsync(election => election.AddLeaderJob("job", EverySecond, RunAsync, retry));

            await deployment.DelayAsync(20);

            Assert.True(Assert.Single(_tokens[..3].Distinct()).IsCancellationRequested);
            Assert.False(Assert.Single(_tokens[3..].Distinct()).IsCancellationRequested);

            Task RunAsync(JobContext context, CancellationToken token)
            {
                _tokens.Add(token);
                token.Register(() => { });
                return _tokens.Count == 3 ? deployment.DelayAsync(60, token) : Task.CompletedTask;
            }
        });
}
