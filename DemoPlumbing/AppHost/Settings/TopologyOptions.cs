using System.CommandLine;
using System.Globalization;
using AspireElection.DemoPlumbing;

namespace AspireElection.AppHost;

/// <summary>The AppHost's flags. All other flags are passed on to Aspire, its CLI or its testing builder.</summary>
internal sealed record TopologyOptions(string Store, int Replicas, string Servers)
{
    private const string StoreFlag = "--store", ReplicasFlag = "--replicas", ServersFlag = "--servers";
    private const string OpenFlag = "--open";
    private const int MaxReplicas = 100;

    private static readonly string[] s_stores = ["redis", "postgres", "etcd", "file", "quorum"];
    private static readonly string[] s_servers = ["auto", "containers", "local", "embedded"];

    /// <summary>Whether <c>--store</c> was specified.</summary>
    public bool HasStore { get; private init; }

    /// <summary>Whether <c>--replicas</c> was specified.</summary>
    public bool HasReplicas { get; private init; }

    /// <summary>Whether to open the election page and the Aspire dashboard in a browser.</summary>
    public bool Open { get; private init; }

    public static Command DefineFlags() => Flags.Define(
        "AppHost",
        "Runs the demo. Other flags are passed on to Aspire.",
        [
            Flags.WithValue(StoreFlag, string.Join('|', s_stores), "the store that the workers use (default: redis)"),
            Flags.WithValue(ReplicasFlag, "N", $"the number of workers, 1 to {MaxReplicas} (default: 3)"),
            Flags.WithValue(
                ServersFlag,
                string.Join('|', s_servers),
                "where Redis, PostgreSQL and etcd run (default: auto, which uses containers if a container engine " +
                "works, else locally installed servers, else the embedded Garnet and SQLite)"),
            new Option<bool>(OpenFlag)
            {
                Description = "open the election page and the Aspire dashboard in the default browser",
                Arity = ArgumentArity.Zero,
            },
        ]);

    /// <summary>Returns the options, or null after it has added a line for each error to the problems.</summary>
    public static TopologyOptions? Read(Flags flags, List<string> problems)
    {
        var store = ReadValue(StoreFlag, ListChoices(s_stores), s_stores.Contains);
        var replicas = ReadValue(ReplicasFlag, $"a number from 1 to {MaxReplicas}", text => ParseReplicas(text) > 0);
        var servers = ReadValue(ServersFlag, ListChoices(s_servers), s_servers.Contains);
        problems.AddRange(FindUnparsableFlags(flags.Unknown)
            .Select(flag => $"{flag}: a flag with a value needs two dashes; use -{flag}"));
        if (problems.Count > 0)
            return null;

        return new(store ?? "redis", ParseReplicas(replicas) ?? 3, servers ?? "auto")
        {
            HasStore = store is not null,
            HasReplicas = replicas is not null,
            Open = flags.CountOf(OpenFlag) > 0,
        };

        string? ReadValue(string flag, string allowed, Func<string, bool> isValid)
        {
            var value = flags.ValueOf(flag);
            if (value is null && flags.CountOf(flag) > 0)
                problems.Add($"{flag}: missing value; allowed: {allowed}");
            else if (value is not null && !isValid(value))
                problems.Add($"{flag} {Flags.Redact(value)}: invalid value; allowed: {allowed}");
            return value;
        }
    }

    private static string ListChoices(string[] choices) => $"{string.Join(", ", choices[..^1])} or {choices[^1]}";

    private static int? ParseReplicas(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count <= MaxReplicas
            ? count
            : null;

    /// <summary>
    /// Names the arguments that make .NET's command-line configuration provider throw: those of the form <c>-x=1</c>
    /// that are not the value of a preceding flag.
    /// </summary>
    private static IEnumerable<string> FindUnparsableFlags(IReadOnlyList<string> args)
    {
        for (var i = 0; i < args.Count; i++)
        {
            var hasValue = args[i].Contains('=', StringComparison.Ordinal);
            if (args[i].StartsWith("--", StringComparison.Ordinal) || args[i].StartsWith('/'))
                i += hasValue ? 0 : 1;
            else if (hasValue && args[i].StartsWith('-'))
                yield return args[i].Split('=')[0];
        }
    }
}
