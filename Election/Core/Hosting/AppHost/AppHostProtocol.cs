using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Hosting;

/// <summary>
/// The protocol between an Aspire AppHost and a replica. The replica connects to a loopback port of the AppHost, and
/// both sides authenticate. The AppHost then sends one request at a time, as a command and an election name. An empty
/// name means the replica's first election. A receiver ignores additional fields, so that later versions can add some.
/// </summary>
/// <remarks>
/// Each side proves that it has the admin token without sending it, because any local process can connect to the port,
/// or bind it after the AppHost has exited. The AspireElection.Aspire package compiles this file too.
/// </remarks>
internal static class AppHostProtocol
{
    /// <summary>The variable that holds the AppHost's address, such as <c>127.0.0.1:40123</c>.</summary>
    public const string EndpointVariable = "ELECTION_APPHOST_ENDPOINT";

    /// <summary>The variable that holds the replica's resource name, which may differ from its node ID.</summary>
    public const string ReplicaVariable = "ELECTION_APPHOST_REPLICA";

    /// <summary>The variable that holds the URL of the Aspire dashboard, to which the election page links.</summary>
    public const string DashboardVariable = "ASPIRE_DASHBOARD_LINK";

    public const string TokenVariable = "ELECTION_ADMIN_TOKEN";
    public const int MinTokenLength = 16;

    /// <summary>Requests the replica's role, term and address.</summary>
    public const string Status = "status";

    /// <summary>Follows the address in a status if an election is ending the process, which needs a restart.</summary>
    public const string EndedByElection = "ended-by-election";

    /// <summary>
    /// Requests a <see cref="WorkReport"/>, which follows <see cref="Ok"/> as a document. It has the rows only if the
    /// third field of the request is <see cref="WithRows"/>.
    /// </summary>
    public const string Work = "work", WithRows = "rows";

    /// <summary>
    /// The job commands, whose third field is the job. After its message, the response to <see cref="Run"/> has the ID
    /// of the request and the number of runs that will serve it.
    /// </summary>
    public const string Run = "run", Pause = "pause", Resume = "resume", Cancel = "cancel";

    public const string Resign = "resign";
    public const string PauseRenewals = "pause-renewals";

    /// <summary>
    /// The first field of a successful response. Except for <see cref="Status"/>, the second field is a message that
    /// completes a sentence whose subject is the replica.
    /// </summary>
    public const string Ok = "ok";

    /// <summary>The first field of a response to a refused request. The second field is a message.</summary>
    public const string Error = "error";

    /// <summary>The roles that the AppHost interprets. It displays any other role as it is.</summary>
    public const string LeaderRole = "leader", FollowerRole = "follower", StandbyRole = "standby";

    public static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The path and query of a job's page, relative to the election page.</summary>
    public static string JobPageLink(string election, string job) =>
        $"job?election={Uri.EscapeDataString(election)}&job={Uri.EscapeDataString(job)}";

    /// <summary>The path and query of a job's traces in the Aspire dashboard.</summary>
    public static string JobTracesLink(string election, string job) =>
        "/traces?filters=" + Uri.EscapeDataString($"election.name:equals:{election} election.job:equals:{job}");

    /// <summary>The path and query of the entries that a job's runs have logged, in the Aspire dashboard.</summary>
    public static string JobLogsLink(string election, string job) =>
        "/structuredlogs?filters=" + Uri.EscapeDataString($"Election:equals:{election} Job:equals:{job}");

    /// <summary>Runs the replica's side of the handshake.</summary>
    /// <exception cref="IOException">The connection has closed, or the peer does not have the admin token.</exception>
    public static async Task AuthenticateAppHostAsync(
        MessageSocket appHost, string replica, string token, CancellationToken cancellationToken)
    {
        var nonce = CreateNonce();
        var transcript = $"{replica}\n{(await appHost.ReceiveAsync(cancellationToken))[0]}\n{nonce}";
        await appHost.SendAsync([replica, nonce, Sign(token, "replica", transcript)], cancellationToken);
        if (!Matches((await appHost.ReceiveAsync(cancellationToken))[0], Sign(token, "apphost", transcript)))
            throw new IOException($"the AppHost has a different {TokenVariable}");
    }

    /// <summary>Runs the AppHost's side of the handshake, and returns the name of the replica.</summary>
    /// <exception cref="IOException">The connection has closed, or the peer does not have the admin token.</exception>
    public static async Task<string> AuthenticateReplicaAsync(
        MessageSocket replica, string token, CancellationToken cancellationToken)
    {
        var nonce = CreateNonce();
        await replica.SendAsync([nonce], cancellationToken);
        if (await replica.ReceiveAsync(cancellationToken) is not [var name, var replicaNonce, var signature, ..])
            throw new IOException("the peer is not a replica");
        var transcript = $"{name}\n{nonce}\n{replicaNonce}";
        var isValid = Matches(signature, Sign(token, "replica", transcript));
        // A refusal is sent explicitly, so that the replica can log its cause.
        await replica.SendAsync([isValid ? Sign(token, "apphost", transcript) : Error], cancellationToken);
        return isValid ? name : throw new IOException($"the replica has a different {TokenVariable}");
    }

    private static string CreateNonce() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    /// <summary>Signs the handshake. The sender is included, so that a signature cannot be reflected.</summary>
    private static string Sign(string token, string sender, string transcript) => Convert.ToHexStringLower(
        HMACSHA256.HashData(Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes($"{sender}\n{transcript}")));

    private static bool Matches(string actual, string expected) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(actual), Encoding.UTF8.GetBytes(expected));
}
