namespace AspireElection.Tests;

/// <summary>
/// The collection of tests that compile, saturate the cores or measure time, and therefore must not run beside other
/// tests.
/// </summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class ExclusiveCpu
{
    public const string Name = "exclusive CPU";
}
