using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Jobs;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>The job, the service and the partitions of one process, all of which need its build's schema.</summary>
internal sealed class ModelWork(Rollout rollout, RolloutProcess process)
{
    /// <summary>The services and partitions that have started and not stopped.</summary>
    public List<string> Running { get; } = [];

    public long JobRanAt { get; private set; } = long.MinValue;

    public JobDefinition Define(ILeaderJob job) =>
        new(job, Tests.Histories.History.Election, process.Host.Clock, NullLogger.Instance);

    public List<WorkDefinition> DefineLeaderWork() =>
    [
        Define(new TestJob("tick", JobSchedule.Every(TimeSpan.FromSeconds(5)), (_, _) => RunJobAsync())),
        DefineService("consumer"),
    ];

    public List<PartitionDefinition> DefinePartitions() =>
        rollout.Partitions == 0 ? [] : [new(DefineService("shard"), rollout.Partitions, null, new PartitionOptions())];

    public Task WhileLeadingAsync(Leadership leadership)
    {
        rollout.Safety.OnSchemaUsed(process, $"the function of term {leadership.Token}");
        return Task.CompletedTask;
    }

    private Task<JobOutcome> RunJobAsync()
    {
        rollout.Safety.OnSchemaUsed(process, "the job");
        JobRanAt = rollout.Now;
        return Task.FromResult(JobOutcome.Done);
    }

    private ServiceDefinition DefineService(string name) =>
        new(name, JobRetry.Default, context => (new Service(this, name + context.Partition?.Key), false));

    private void OnStarted(string service)
    {
        rollout.Note($"{process} starts {service}");
        rollout.Safety.OnSchemaUsed(process, service);
        Running.Add(service);
    }

    private sealed class Service(ModelWork work, string name) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            work.OnStarted(name);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            work.Running.Remove(name);
            return Task.CompletedTask;
        }
    }
}
