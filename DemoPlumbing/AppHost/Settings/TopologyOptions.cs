using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace AspireElection.AppHost;

/// <summary>The AppHost's flags. All other flags are passed on to Aspire, its CLI or its testing builder.</summary>
internal sealed record TopologyOptions(string Store, int Replicas, string Servers)
{
    public const string Help = """
        dotnet run --project AppHost -- [--store redis|postgres|etcd|file|quorum] [--replicas N]
                                        [--servers auto|containers|local|embedded] [--open]
          --store      the store that the workers use to elect a leader (default: redis)
          --replicas   the number of workers, 1 to 100 (default: 3)
          --servers    where Redis, PostgreSQL and etcd run (default: auto, which uses containers if a container
                       engine works, else locally installed servers, else the embedded Garnet and SQLite)
          --open       open the election page and the Aspire dashboard in the default browser
        Other flags are passed on to Aspire.
        """;

    private const string OpenFlag = "--open";
    private const int MaxReplicas = 100;

    /// <summary>Whether <c>--store</c> was specified.</summary>
    public bool HasStore { get; private init; }

    /// <summary>Whether <c>--replicas</c> was specified.</summary>
    public bool HasReplicas { get; private init; }

    /// <summary>Whether to open the election page and the Aspire dashboard in a browser.</summary>
    public bool Open { get; private init; }

    /// <summary>
    /// The arguments for Aspire. They exclude <c>--open</c>, because Aspire reads every flag as a setting and would use
    /// the next argument as its value.
    /// </summary>
    public string[] AspireArguments { get; private init; } = [];

    /// <summary>
    /// Parses the AppHost's flags. If any value is invalid, writes one line per error and returns false.
    /// </summary>
    public static bool TryParse(
        IReadOnlyList<string> args, TextWriter errors, [NotNullWhen(true)] out TopologyOptions? options)
    {
        var problems = new List<string>();
        var store = Read("--store", "redis", "redis, postgres, etcd, file or quorum");
        var replicas = Read("--replicas", "3", $"a number from 1 to {MaxReplicas}");
        var servers = Read("--servers", "auto", "auto, containers, local or embedded");
        if (store is not (null or "redis" or "postgres" or "etcd" or "file" or "quorum"))
        {
            problems.Add($"--store {store}: invalid value; allowed: redis, postgres, etcd, file or quorum");
        }

        var count = 0;
        if (replicas is not null
            && !(int.TryParse(replicas, NumberStyles.None, CultureInfo.InvariantCulture, out count)
                && count is >= 1 and <= MaxReplicas))
        {
            problems.Add($"--replicas {replicas}: invalid value; allowed: a number from 1 to {MaxReplicas}");
        }

        if (servers is not (null or "auto" or "containers" or "local" or "embedded"))
        {
            problems.Add($"--servers {servers}: invalid value; allowed: auto, containers, local or embedded");
        }

        string[] aspireArguments = [.. args.Where(a => a != OpenFlag)];
        problems.AddRange(
            FindUnparsableFlags(aspireArguments).Select(a => $"{a}: a flag with a value needs two dashes; use -{a}"));
        problems.ForEach(errors.WriteLine);
        options = problems.Count == 0 ? new TopologyOptions(store!, count, servers!)
        {
            HasStore = Has("--store"),
            HasReplicas = Has("--replicas"),
            Open = args.Contains(OpenFlag),
            AspireArguments = aspireArguments,
        } : null;
        return options is not null;

        bool Has(string flag) => args.Any(argument => argument.Split('=')[0] == flag);

        string? Read(string flag, string defaultValue, string allowed)
        {
            var value = defaultValue;
            for (var i = 0; i < args.Count; i++)
            {
                if (args[i].StartsWith(flag + "=", StringComparison.Ordinal))
                {
                    value = args[i][(flag.Length + 1)..];
                }
                else if (args[i] == flag)
                {
                    value = i + 1 < args.Count && !args[i + 1].StartsWith("--", StringComparison.Ordinal)
                        ? args[++i]
                        : "";
                }
            }

            if (value.Length > 0) return value;
            problems.Add($"{flag}: missing value; allowed: {allowed}");
            return null;
        }
    }

    /// <summary>
    /// Finds the arguments that make .NET's command-line configuration provider throw: those of the form <c>-x=1</c>
    /// that are not the value of a preceding flag.
    /// </summary>
    private static IEnumerable<string> FindUnparsableFlags(string[] args)
    {
        for (var i = 0; i < args.Length; i++)
        {
            var hasValue = args[i].Contains('=', StringComparison.Ordinal);
            if (args[i].StartsWith("--", StringComparison.Ordinal) || args[i].StartsWith('/'))
                i += hasValue ? 0 : 1;
            else if (hasValue && args[i].StartsWith('-'))
                yield return args[i];
        }
    }
}
