namespace AspireElection.Hosting;

/// <summary>
/// Orders lifecycle calls as the generic host does: all services complete one phase, in order, before any begins the
/// next.
/// </summary>
/// <param name="services">The number of hosted services.</param>
/// <param name="phases">The number of lifecycle phases.</param>
/// <param name="isConcurrent">Whether the services run a lifecycle phase concurrently.</param>
/// <param name="isReversed">Whether the services run each phase in reverse order.</param>
internal sealed class PhaseSequence(int services, int phases, bool isConcurrent, bool isReversed)
{
    // One entry per lifecycle call, in call order.
    private readonly TaskCompletionSource[] _calls =
        [
            .. Enumerable.Range(0, services * phases)
                .Select(_ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)),
        ];

    /// <summary>Completes when the hosted service may begin the lifecycle phase.</summary>
    public Task WhenReady(int service, int phase) =>
        Task.WhenAll(_calls.Take(isConcurrent ? phase * services : IndexOf(service, phase)).Select(call => call.Task));

    public void Complete(int service, int phase) => _calls[IndexOf(service, phase)].TrySetResult();

    /// <summary>
    /// Marks all lifecycle phases of a hosted service as complete, so that no other service waits for it.
    /// </summary>
    public void Withdraw(int service)
    {
        for (var phase = 0; phase < phases; phase++)
            Complete(service, phase);
    }

    private int IndexOf(int service, int phase) => (phase * services) + (isReversed ? services - 1 - service : service);
}
