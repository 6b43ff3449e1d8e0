namespace AspireElection.Jobs;

/// <summary>
/// Turns the exit into a failure if a service calls <c>StopApplication</c> because the election has stopped it. Under
/// the generic host, only a shutdown stops a service, so many make that call in a <c>finally</c> block.
/// </summary>
/// <remarks>
/// The call cannot be ignored, because a service may rely on the exit to end its work. With the exit code 0, however, a
/// supervisor that restarts only failed processes would lose one replica in each pause, handover or outage.
/// </remarks>
internal static class StopApplicationWatch
{
    private static readonly AsyncLocal<object> Current = new();

    /// <summary>Watches the code that the caller starts, until the result is disposed.</summary>
    /// <param name="term">The service's term.</param>
    /// <param name="service">The service's name.</param>
    /// <param name="isStopping">Whether the election is stopping the service.</param>
    public static CancellationTokenRegistration Start(TermContext term, string service, Func<bool> isStopping)
    {
        var host = term.Election.Host;
        if (host.IsRequested)
            return default;

        var instance = Current.Value = new object();
        // A callback without a captured context runs in that of the code which stops the application.
        return host.ApplicationStopping.UnsafeRegister(OnApplicationStopping, null);

        void OnApplicationStopping(object? state)
        {
            var isReaction = Current.Value == instance && isStopping() && !host.Begun.IsCompleted;
            if (!isReaction)
                return;

            var process = term.Election.Runtime.Process;
            if (process.ExitCode == 0)
                process.ExitCode = 1;
            ServiceLog.StoppedApplication(term.Logger, term.Context.Main.Election, service);
        }
    }
}
