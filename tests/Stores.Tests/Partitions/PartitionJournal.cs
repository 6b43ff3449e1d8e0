using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Partitions;

/// <summary>What the instances of <see cref="Service"/> have done, on all hosts of a test.</summary>
internal sealed class PartitionJournal
{
    private readonly ConcurrentDictionary<string, Leadership> _latest = new();
    private int _starts;

    /// <summary>The instances that have saved a checkpoint and not yet stopped, with the one they found.</summary>
    public ConcurrentDictionary<PartitionContext, Checkpoint?> Running { get; } = new();

    /// <summary>Each start of an instance while another owner of its partition still trusted its lease.</summary>
    public ConcurrentQueue<string> Overlaps { get; } = new();

    public int Starts => Volatile.Read(ref _starts);

    private void OnStarting(PartitionContext partition)
    {
        Interlocked.Increment(ref _starts);
        var own = partition.Leadership;
        lock (_latest)
        {
            // An instance may start after its term has ended, if the machine stalls.
            if (!own.IsTrusted)
                return;
            if (_latest.GetValueOrDefault(partition.Key) is { IsTrusted: true } other && other != own && own.IsTrusted)
                Overlaps.Enqueue($"{own.Term} began during {other.Term}");
            _latest[partition.Key] = own;
        }
    }

    internal sealed record Checkpoint(long Token, string Key)
    {
        public static Checkpoint? Parse(string? text) => text?.Split(' ', 2) is [var token, var key]
            ? new(long.Parse(token, CultureInfo.InvariantCulture), key)
            : null;

        public override string ToString() => $"{Token} {Key}";
    }

    /// <summary>Reads the checkpoint of the previous owner, replaces it, and then idles.</summary>
    internal sealed class Service(PartitionContext partition, PartitionJournal journal) : IHostedService
    {
        /// <summary>A checkpoint's name is arbitrary text too.</summary>
        private string Name => $"owner of {partition.Key[..Math.Min(partition.Key.Length, 3)]}";

        public async Task StartAsync(CancellationToken cancellationToken)
        {
            journal.OnStarting(partition);
            var previous = Checkpoint.Parse(await partition.ReadCheckpointAsync(Name, cancellationToken));
            var own = new Checkpoint(partition.Term.Token, partition.Key);
            await partition.WriteCheckpointAsync(Name, own.ToString(), cancellationToken);
            journal.Running[partition] = previous;
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            journal.Running.TryRemove(partition, out _);
            return Task.CompletedTask;
        }
    }
}
