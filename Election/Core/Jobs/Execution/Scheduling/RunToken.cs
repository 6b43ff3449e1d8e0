using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>The source of a token that runs of a job receive.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and other threads cancel it.")]
internal sealed class RunToken
{
    private const BindingFlags AnyField = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    // No public member shows whether a token has callbacks.
    private static readonly FieldInfo? Registrations =
        typeof(CancellationTokenSource).GetField("_registrations", AnyField);

    private static readonly FieldInfo? NewestCallback =
        Type.GetType("System.Threading.CancellationTokenSource+Registrations")?.GetField("Callbacks", AnyField);

    private readonly object? _ownCallback;

    public RunToken()
    {
        Canceled = Source.AfterCallbacksAsync();
        _ownCallback = FindNewestCallback();
    }

    public CancellationTokenSource Source { get; } = new();

    /// <summary>Completes when the token is canceled and its callbacks have returned.</summary>
    public Task Canceled { get; }

    /// <summary>Whether the application has callbacks on the token. True on a runtime that does not show it.</summary>
    public bool HasCallbacks => _ownCallback is null || FindNewestCallback() != _ownCallback;

    private object? FindNewestCallback() =>
        Registrations?.GetValue(Source) is { } registrations ? NewestCallback?.GetValue(registrations) : null;
}
