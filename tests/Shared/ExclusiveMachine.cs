namespace AspireElection.Tests;

/// <summary>Tests that measure or saturate the machine, and therefore run with no other tests.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class ExclusiveMachine
{
    public const string Name = "alone";
}
