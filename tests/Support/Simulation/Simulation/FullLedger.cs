namespace AspireElection.Tests.Simulation;

/// <summary>Checks the reserve of a store that limits the size of a ledger.</summary>
internal static class FullLedger
{
    /// <summary>Fills the ledger as an application would, with text that cannot be compressed.</summary>
    /// <typeparam name="TRefusal">What the store throws if a write does not fit.</typeparam>
    public static async Task AssertJobStatesStillFitAsync<TRefusal>(ILedger ledger, Term term)
        where TRefusal : Exception
    {
        var random = new Random(1);
        var keys = 0;
        for (var length = 100_000; length >= 100; length /= 10)
            await Assert.ThrowsAsync<TRefusal>(() => FillAsync(length));

        await ledger.WriteAsync(term, "jobs/import", CreateText(40_000), default);
        await ledger.AppendAsync(term, "history", CreateText(1000), 9, default);

        var error = await Assert.ThrowsAsync<TRefusal>(() => WriteAsync("checkpoints/offset", 1000));
        Assert.Contains(nameof(ILedger.DeleteAsync), error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<TRefusal>(
            () => ledger.AppendAsync(term, "log", CreateText(1000), 9, default).AsTask());
        await WriteAsync("seen/0", 99_000);
        await ledger.DeleteAsync(term, "seen/0", default);
        await WriteAsync("checkpoints/offset", 1000);
        Assert.Empty(await ledger.ReadAsync(term.Election, "seen/0", default));

        async Task FillAsync(int length)
        {
            for (; keys < 100; keys++)
                await WriteAsync($"seen/{keys}", length);
        }

        Task WriteAsync(string key, int length) => ledger.WriteAsync(term, key, CreateText(length), default).AsTask();

        string CreateText(int length) =>
            random.GetString("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789", length);
    }
}
