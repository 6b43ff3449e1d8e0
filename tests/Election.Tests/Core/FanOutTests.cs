namespace AspireElection.Tests.Core;

public sealed class FanOutTests
{
    [Fact]
    public async Task A_subscriber_that_joins_a_failed_broadcast_receives_the_error_without_waiting()
    {
        var fanOut = new FanOut<int>(3);
        fanOut.Complete(new InvalidOperationException("the end"));
        using var late = fanOut.Subscribe();
        await using var reading = late.ReadAsync().GetAsyncEnumerator();
        await Assert.ThrowsAsync<InvalidOperationException>(() => reading.MoveNextAsync().AsTask());
    }
}
