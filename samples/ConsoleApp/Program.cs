// An election without a host. Start it in two terminals: the second process takes over when you stop the first.
using AspireElection;
using AspireElection.Stores.Files;

using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, press) =>
{
    press.Cancel = true;
    stop.Cancel();
};

await using var store = new FileStore();
await using var candidate = new Candidate("console", store, new ElectionOptions());
try
{
    Console.WriteLine("Waiting to become the leader. Press Ctrl+C to stop.");
    await using var leadership = await candidate.CampaignAsync(stop.Token);
    using var work = CancellationTokenSource.CreateLinkedTokenSource(stop.Token, leadership.Resigning);
    while (true)
    {
        Console.WriteLine($"{DateTime.Now:T} This process is the leader");
        await Task.Delay(TimeSpan.FromSeconds(1), work.Token);
    }
}
catch (OperationCanceledException)
{
    Console.WriteLine("Done.");
}
