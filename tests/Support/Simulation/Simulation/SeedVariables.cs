using System.Globalization;

namespace AspireElection.Tests.Simulation;

/// <summary>The environment variables that select seeds and set the size of a run.</summary>
internal static class SeedVariables
{
    public static ulong Read(string name, ulong defaultValue) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text
            ? ulong.Parse(text, CultureInfo.InvariantCulture)
            : defaultValue;
}
