namespace AspireElection.Tests.Histories;

/// <summary>
/// A seeded random generator (SplitMix64) that yields the same sequence on every machine and .NET version. It is cheap
/// to create, so each host and connection has its own, and removing one fault barely changes what the others draw.
/// </summary>
internal sealed class SeededRandom : Random
{
    private readonly ulong _seed;
    private ulong _state;

    public SeededRandom(ulong seed)
        : base(0) => _seed = _state = seed;

    /// <summary>Derives an independent generator for one component of the simulation.</summary>
    public SeededRandom Fork(ulong stream) => new(Mix(_seed ^ Mix(stream + 0x9E3779B97F4A7C15)));

    public ulong NextBits()
    {
        _state += 0x9E3779B97F4A7C15;
        return Mix(_state);
    }

    public override double NextDouble() => (NextBits() >> 11) * (1.0 / (1UL << 53));

    public override int Next() => (int)(NextBits() >> 33);

    public override int Next(int maxValue) => (int)(NextDouble() * maxValue);

    public override int Next(int minValue, int maxValue) =>
        minValue + (int)(NextDouble() * (maxValue - (double)minValue));

    public override long NextInt64(long maxValue) => (long)(NextDouble() * maxValue);

    public bool NextBool(double probability) => NextDouble() < probability;

    public long Between(long low, long high) => low + (long)(NextDouble() * (high - low));

    public double Between(double low, double high) => low + NextDouble() * (high - low);

    public T Pick<T>(params ReadOnlySpan<T> choices) => choices[Next(choices.Length)];

    protected override double Sample() => NextDouble();

    private static ulong Mix(ulong z)
    {
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return z ^ (z >> 31);
    }
}
