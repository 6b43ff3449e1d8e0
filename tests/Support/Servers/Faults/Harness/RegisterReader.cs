namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// Polls the register, the fenced test resource to which leaders write their fencing tokens, until this reader is
/// disposed.
/// </summary>
internal sealed class RegisterReader : IAsyncDisposable
{
    private static readonly TimeSpan PollIntervalAfterError = TimeSpan.FromMilliseconds(100);

    private readonly Testbed _testbed;
    private readonly Recording _recording;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _reading;

    public RegisterReader(Testbed testbed, Recording recording)
    {
        _testbed = testbed;
        _recording = recording;
        _reading = ReadAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _reading;
        _stopping.Dispose();
    }

    private async Task ReadAsync()
    {
        // If the fencing tokens are written to a log, it is read in full each time, so its entries are compared with
        // each other and only the last is recorded.
        var isLog = _testbed.Store is "file" or "quorum";
        while (!_stopping.IsCancellationRequested)
        {
            var pause = _testbed.RegisterPollInterval * (isLog ? 5 : 1);
            try
            {
                var tokens = await _testbed.ReadRegisterAsync();
                if (isLog)
                    Compare(tokens);
                foreach (var token in isLog ? tokens.TakeLast(1) : tokens)
                    _recording.OnRegisterWrite(RunClock.Now, token);
            }
            catch (Exception exception) when (_testbed.IsUnavailable(exception))
            {
                pause = PollIntervalAfterError;
            }

            await Task.Delay(pause);
        }
    }

    private void Compare(IReadOnlyList<long> tokens)
    {
        for (var i = 1; i < tokens.Count; i++)
        {
            if (tokens[i] < tokens[i - 1])
                _recording.AddViolation(RunClock.Now, $"the register holds token {tokens[i]} after {tokens[i - 1]}");
        }
    }
}
