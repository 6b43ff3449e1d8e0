using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;

namespace AspireElection.AppHost.Servers;

/// <summary>
/// Describes how to run a locally installed server as a process, for an executable resource or a test.
/// </summary>
/// <remarks>
/// The server runs under <c>serve.sh</c>. On SIGTERM, or when the owner process exits, the script waits up to
/// <see cref="ShutdownGracePeriod"/> for clients to disconnect, stops the server and deletes <see cref="Folder"/>.
/// </remarks>
internal sealed record LocalServer
{
    public const string PasswordVariable = "SERVER_PASSWORD";

    /// <summary>The kind of server, as <c>serve.sh</c> names it, such as <c>redis</c> or <c>postgres</c>.</summary>
    public required string Kind { get; init; }

    public required ServerExecutable Executable { get; init; }

    /// <summary>The server's folder, which is created on start and deleted on stop.</summary>
    public required string Folder { get; init; }

    public required int Port { get; init; }

    /// <summary>
    /// The server's password. It must consist of letters and digits, because it is written unquoted to redis.conf.
    /// </summary>
    public string Password { get; init; } = NewPassword();

    /// <summary>A database to create in a new data folder, or the name of Azurite's storage account.</summary>
    public string? Database { get; init; }

    /// <summary>
    /// Whether the server's data survives when the server is stopped or killed. If true, the caller must delete the
    /// server's folder.
    /// </summary>
    public bool KeepData { get; init; }

    /// <summary>PostgreSQL's maximum number of concurrent connections.</summary>
    public int MaxConnections { get; init; } = 300;

    /// <summary>
    /// The peer ports of all etcd cluster members, starting with this member's port. Empty for a single member.
    /// </summary>
    public IReadOnlyList<int> Cluster { get; init; } = [];

    /// <summary>
    /// etcd's election timeout. Its minimum lease duration is 1.5 times this value, in whole seconds.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Additional flags for Redis, PostgreSQL, etcd, MariaDB or MySQL, separated by spaces.</summary>
    public string Flags { get; init; } = "";

    /// <summary>How long a stopping server waits for clients to disconnect, rounded up to whole seconds.</summary>
    public TimeSpan ShutdownGracePeriod { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The ID of the owner process. The server stops when that process exits.</summary>
    public int OwnerProcessId { get; init; } = Environment.ProcessId;

    /// <summary>Describes a Redis server, or returns null if <c>redis-server</c> is not installed.</summary>
    public static LocalServer? Redis(int port) => Find("redis", "redis-server", port);

    /// <summary>Describes a PostgreSQL server, or returns null if <c>postgres</c> is not installed.</summary>
    public static LocalServer? Postgres(int port, string? database = null) =>
        Find("postgres", "postgres", port) is { } found
            ? found with { Database = database }
            : null;

    /// <summary>Describes an etcd server, or returns null if <c>etcd</c> is not installed.</summary>
    public static LocalServer? Etcd(int port) => Find("etcd", "etcd", port);

    /// <summary>Describes a server of any kind, or returns null if its executable is not installed.</summary>
    public static LocalServer? Find(string kind, string executable, int port)
    {
        if (!OperatingSystem.IsLinux() || ServerExecutable.Find(executable) is not { } found) return null;
        return new LocalServer { Kind = kind, Executable = found, Folder = ServerFolder.Choose(kind), Port = port };
    }

    /// <summary>
    /// Returns whether <c>setpriv</c> and <c>flock</c> work as <c>serve.sh</c> requires. Minimal systems have reduced
    /// versions or none.
    /// </summary>
    public static bool CanRun()
    {
        try
        {
            string[] arguments = ["--pdeathsig", "TERM", "flock", "--shared", "/", "true"];
            return Process.RunAndCaptureText("setpriv", arguments).ExitStatus.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            return false; // setpriv is not installed.
        }
    }

    public static string Command => "/bin/sh";

    /// <summary>
    /// The initial working directory of <c>serve.sh</c>, which changes to <see cref="Folder"/> itself.
    /// </summary>
    public static string WorkingFolder => "/";

    public string[] Arguments =>
    [
        Path.Combine(AppContext.BaseDirectory, "Servers", "serve.sh"),
        Kind,
        Executable.Path,
        Folder,
        Format(Port),
        Format(OwnerProcessId),
    ];

    /// <summary>
    /// The environment variables for <c>serve.sh</c>. They include the server's password, which must not appear in the
    /// command-line arguments.
    /// </summary>
    public IReadOnlyDictionary<string, string> EnvironmentVariables => new Dictionary<string, string>
    {
        [PasswordVariable] = Password,
        ["SERVER_ACCOUNT"] = ServerAccount.ForRoot() ?? "",
        ["SERVER_DATABASE"] = Database ?? "",
        ["SERVER_KEEP"] = KeepData ? "1" : "",
        ["SERVER_CONNECTIONS"] = Format(MaxConnections),
        ["SERVER_CLUSTER"] = string.Join(',', Cluster.Select(Format)),
        ["SERVER_TIMEOUT"] = Format((int)ElectionTimeout.TotalMilliseconds),
        ["SERVER_FLAGS"] = Flags,
        ["SERVER_GRACE"] = Format((int)Math.Ceiling(ShutdownGracePeriod.TotalSeconds)),
    };

    /// <summary>
    /// The connection string for StackExchange.Redis, Npgsql or the etcd store, including any password.
    /// </summary>
    public string ConnectionString => string.Concat(GetConnectionStringParts("127.0.0.1", Password));

    /// <summary>Returns the texts of the connection string around two values, which Aspire resolves later.</summary>
    public object[] GetConnectionStringParts(object host, object password) => Kind switch
    {
        "etcd" => ["http://", host, $":{Format(Port)}"],
        "redis" => [host, $":{Format(Port)},password=", password],
        _ =>
        [
            "Host=", host, $";Port={Format(Port)};Username=postgres;Password=", password,
            $";Database={Database ?? "postgres"}",
        ],
    };

    /// <summary>Describes the server without its password, which a C# record's generated method would print.</summary>
    public override string ToString() => $"{Kind} on 127.0.0.1:{Format(Port)}";

    private static string NewPassword() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private static string Format(int number) => number.ToString(CultureInfo.InvariantCulture);
}
