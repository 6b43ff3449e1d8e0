using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Stores.Redis;

/// <summary>A Lua script, concatenated from embedded files, and the hash under which the server caches it.</summary>
internal sealed class RedisScript
{
    private RedisScript(params string[] files)
    {
        Text = string.Concat(files.Select(Read));
#pragma warning disable CA5350 // EVALSHA identifies scripts by SHA-1; the hash is not used for security.
        Hash = SHA1.HashData(Encoding.UTF8.GetBytes(Text));
#pragma warning restore CA5350
    }

    public static RedisScript Acquire { get; } = new("Lease", "Garnet", "Acquire");

    public static RedisScript Renew { get; } = new("Lease", "Renew") { SkipsServerCheck = true };

    public static RedisScript Release { get; } = new("Lease", "Handover", "Release") { SkipsServerCheck = true };

    /// <summary>The renewal script for a leader whose term ends when its dedicated connection closes.</summary>
    public static RedisScript RenewConnected { get; } = new("Lease", "PruneQueue", "Renew") { SkipsServerCheck = true };

    public static RedisScript Disconnected { get; } = new("Lease", "Handover", "Disconnected");

    public static RedisScript Withdraw { get; } = new("Lease", "Handover", "Withdraw") { SkipsServerCheck = true };

    public static RedisScript ReadState { get; } = new("Lease", "ReadState") { IsThrottled = true };

    public static RedisScript Heartbeat { get; } = new("Lease", "Heartbeat") { IsThrottled = true };

    public static RedisScript Leave { get; } = new("Lease", "Handover", "Leave") { SkipsServerCheck = true };

    public static RedisScript RemoveStale { get; } = new("Lease", "RemoveStale") { IsThrottled = true };

    public static RedisScript Write { get; } = new("Fence", "Write");

    public static RedisScript Append { get; } = new("Fence", "Append");

    public static RedisScript ReadPrefix { get; } = new("ReadPrefix");

    public static RedisScript FencedSet { get; } = new("Fence", "FencedSet");

    public static RedisScript ReadCache { get; } = new("ReadCache");

    public static RedisScript Describe { get; } = new("Describe");

    public static RedisScript HoldKey { get; } = new("HoldKey");

    /// <summary>
    /// Whether the script may be queued behind other requests, because no term depends on its latency.
    /// </summary>
    public bool IsThrottled { get; private init; }

    /// <summary>
    /// Whether the script runs without waiting for the <see cref="ServerCheck"/>, because it only extends or removes
    /// what its candidate has written.
    /// </summary>
    public bool SkipsServerCheck { get; private init; }

    public string Text { get; }

    public byte[] Hash { get; }

    private static string Read(string file)
    {
        var name = $"{typeof(RedisScript).Namespace}.Scripts.{file}.lua";
        using var stream = typeof(RedisScript).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"The script {name} is not in the assembly.");
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd();
    }
}
