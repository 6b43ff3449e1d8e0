using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Timing;
using Microsoft.AspNetCore.Connections.Features;

namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// The commands that an administrator can run on a node, and their HTTP responses. The caller must have authenticated
/// the request.
/// </summary>
internal static class AdminCommands
{
    /// <summary>How long a failover test may pause renewals or disconnect a node from its store at most.</summary>
    public static readonly TimeSpan MaxFaultDuration = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan MaxKillDelay = TimeSpan.FromSeconds(1);

    public static IResult Unauthorized => Respond(StatusCodes.Status401Unauthorized, "wrong token");

    public static IResult NotLeader => Respond(StatusCodes.Status409Conflict, "not the leader");

    public static IResult Resign(Candidate candidate)
    {
        if (candidate.Leadership is not { } leadership)
            return NotLeader;
        // Respond without waiting, because resigning takes as long as the jobs take to drain. The outcome is logged
        // like any other loss of leadership.
        _ = candidate.ResignAsync();
        return Accepted($"resigning term {leadership.Token}");
    }

    /// <summary>Makes the leader's renewals and campaigns fail for a duration such as <c>10s</c>.</summary>
    public static IResult Pause(Candidate candidate, string? duration, IServiceProvider services)
    {
        if (candidate.Leadership is not { } leadership)
            return NotLeader;
        if (ParseDuration(duration) is not { } time)
            return InvalidDuration(duration);
        services.GetRequiredKeyedService<InjectedFaults>(candidate.Election).Pause(time);
        return Accepted(FormattableString.Invariant(
            $"pausing the renewals of term {leadership.Token} for {time.TotalSeconds:0.###} s"));
    }

    /// <summary>Disconnects the node from its store for a duration such as <c>10s</c>.</summary>
    public static IResult Cut(Candidate candidate, string? duration, IServiceProvider services)
    {
        if (ParseDuration(duration) is not { } time)
            return InvalidDuration(duration);
        services.GetRequiredKeyedService<InjectedFaults>(candidate.Election).Cut(time);
        return Accepted(FormattableString.Invariant($"disconnecting from the store for {time.TotalSeconds:0.###} s"));
    }

    /// <summary>Kills this process as soon as the client has received the response.</summary>
    public static IResult Kill(HttpContext http)
    {
        KillAfterResponse(http);
        return Accepted("killing this process");
    }

    /// <summary>A response completes before it has been sent, so this waits for the connection to close.</summary>
    public static void KillAfterResponse(HttpContext http)
    {
        http.Response.Headers.Connection = "close";
        var closed = http.Features.Get<IConnectionLifetimeFeature>()?.ConnectionClosed ?? default;
        http.Response.OnCompleted(() =>
        {
            _ = Task.Delay(MaxKillDelay, BootClock.Instance, closed)
                .ContinueWith(static _ => Process.GetCurrentProcess().Kill(), TaskScheduler.Default);
            return Task.CompletedTask;
        });
    }

    public static IResult UnknownElection(string name) =>
        Respond(StatusCodes.Status404NotFound, $"unknown election '{name}'");

    public static IResult Accepted(string message) => Respond(StatusCodes.Status202Accepted, message);

    /// <summary>Creates a response whose body is one line of plain text.</summary>
    public static IResult Respond(int statusCode, string message) =>
        Results.Text($"{message.ReplaceLineEndings(" ")}\n", statusCode: statusCode);

    private static TimeSpan? ParseDuration(string? text) =>
        DurationText.Parse(text ?? "10s") is { } time && time > TimeSpan.Zero && time <= MaxFaultDuration ? time : null;

    private static IResult InvalidDuration(string? text) => Respond(
        StatusCodes.Status400BadRequest,
        $"the parameter 'for' is '{text}'; allowed: more than 0 and at most 5m, such as 500ms, 10s or 1m");
}
