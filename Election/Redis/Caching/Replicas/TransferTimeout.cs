namespace AspireElection.Caching;

/// <summary>Explains a timeout of a value's transfer, after the server has just responded to a small request.</summary>
internal static class TransferTimeout
{
    public static StoreUnavailableException Explain(StoreUnavailableException timeout, long? bytes)
    {
        var size = bytes is null ? "the value" : FormattableString.Invariant($"{bytes} bytes");
        return new(
            $"the transfer of {size} timed out; raise asyncTimeout in the Redis connection string, or load less",
            timeout);
    }
}
