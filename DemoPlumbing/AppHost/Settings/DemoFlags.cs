using System.CommandLine;
using System.Globalization;
using AspireElection.DemoPlumbing;

namespace AspireElection.AppHost;

/// <summary>The AppHost's flags. All other flags are passed on to Aspire, its CLI or its testing builder.</summary>
internal sealed record DemoFlags(string Store, int Replicas, string Servers, bool Open)
{
    private const int MaxReplicas = 100;

    private static readonly string[] s_stores = ["redis", "postgres", "etcd", "file", "quorum"];
    private static readonly string[] s_servers = ["auto", "containers", "local", "embedded"];

    /// <summary>Reads the flags, and leaves the arguments for Aspire. Returns null after the help or errors.</summary>
    /// <remarks>A test runs the AppHost inside the test's process, so this method never exits.</remarks>
    public static DemoFlags? Read(ref string[] args, string defaultStore, int defaultReplicas)
    {
        var command = Define(defaultStore, defaultReplicas);
        var given = new Flags(command, args);
        if (given.HasHelp)
        {
            Console.Write(Flags.FormatHelp(command));
            return null;
        }

        List<string> problems = [];
        var store = ReadValue("--store", ListChoices(s_stores), s_stores.Contains);
        var replicas = ReadValue("--replicas", $"a number from 1 to {MaxReplicas}", text => ParseReplicas(text) > 0);
        var servers = ReadValue("--servers", ListChoices(s_servers), s_servers.Contains);
        problems.AddRange(FindUnparsableFlags(given.Unknown)
            .Select(flag => $"{flag}: a flag with a value needs two dashes; use -{flag}"));
        if (problems.Count > 0)
        {
            problems.ForEach(Console.Error.WriteLine);
            Environment.ExitCode = DemoSupport.InvalidSettingsExitCode;
            return null;
        }

        // An empty variable counts as unset, but the entry file would read it as the election's name.
        if (string.IsNullOrWhiteSpace(Environment.GetEnvironmentVariable("LOCK_NAME")))
            Environment.SetEnvironmentVariable("LOCK_NAME", null);

        args = [.. given.Unknown];
        return new(
            store ?? defaultStore,
            ParseReplicas(replicas) ?? defaultReplicas,
            servers ?? "auto",
            Open: given.CountOf("--open") > 0);

        string? ReadValue(string flag, string allowed, Func<string, bool> isValid)
        {
            var value = given.ValueOf(flag);
            if (value is null && given.CountOf(flag) > 0)
                problems.Add($"{flag}: missing value; allowed: {allowed}");
            else if (value is not null && !isValid(value))
                problems.Add($"{flag} {Flags.Redact(value)}: invalid value; allowed: {allowed}");
            return value;
        }
    }

    private static Command Define(string store, int replicas) => Flags.Define(
        "AppHost",
        "Runs the demo. Other flags are passed on to Aspire.",
        [
            Flags.WithValue("--store", string.Join('|', s_stores), $"the workers' store (default: {store})"),
            Flags.WithValue("--replicas", "N", $"the number of workers, 1 to {MaxReplicas} (default: {replicas})"),
            Flags.WithValue(
                "--servers",
                string.Join('|', s_servers),
                "where Redis, PostgreSQL and etcd run (default: auto, which uses containers if a container engine " +
                "works, else locally installed servers, else the embedded Garnet and SQLite)"),
            new Option<bool>("--open")
            {
                Description = "open the election page and the Aspire dashboard in the default browser",
                Arity = ArgumentArity.Zero,
            },
        ]);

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
