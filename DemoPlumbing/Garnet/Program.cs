using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using Garnet;
using Garnet.client;

// The password is not an argument, because every user of the machine can read a process's arguments.
if (args is not ([_] or [_, "--check"]) || !ushort.TryParse(args[0], CultureInfo.InvariantCulture, out var port)
    || Environment.GetEnvironmentVariable("SERVER_PASSWORD") is not { Length: > 0 } password)
{
    Console.Error.WriteLine("Usage: EmbeddedGarnet PORT [--check], with a password in the variable SERVER_PASSWORD");
    return 2;
}

try
{
    // Without the transaction mode, Garnet interleaves scripts, and the Redis store refuses it.
    using var server = new GarnetServer(
    [
        "--bind", "127.0.0.1", "--port", args[0], "--auth", "Password", "--password", password,
        "--memory", "64m", "--page", "1m", "--index", "4m", "--lua", "--lua-transaction-mode",
    ]);
    server.Start();
    await (args is [_, "--check"] ? RunScriptAsync() : WaitForShutdownAsync());
    return 0;
}
catch (Exception exception)
{
    Console.Error.WriteLine(exception.GetBaseException().Message.ReplaceLineEndings(" "));
    return 1;
}

// Lua is a native library that not every platform has, and Garnet loads it only for the first script.
async Task RunScriptAsync()
{
    using var client = new GarnetClient(new IPEndPoint(IPAddress.Loopback, port), authPassword: password);
    await client.ConnectAsync();
    await client.ExecuteForStringResultAsync("EVAL", ["return 'ok'", "0"]).WaitAsync(TimeSpan.FromSeconds(30));
}

static async Task WaitForShutdownAsync()
{
    var stopping = new TaskCompletionSource();
    using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
    using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
    await stopping.Task;

    // Aspire stops all resources concurrently, and the workers need the server to release their leases.
    await Task.Delay(TimeSpan.FromSeconds(2));

    void Stop(PosixSignalContext signal)
    {
        signal.Cancel = true;
        stopping.TrySetResult();
    }
}
