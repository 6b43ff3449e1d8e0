using System.Reflection;
using AspireElection.Conformance;
using AspireElection.Stores;
using AspireElection.Testing;
using AspireElection.Tests.Core;

namespace AspireElection;

/// <summary>
/// Ensures that every public store has a subclass of the conformance suite, so that its contract is tested.
/// </summary>
[Suite(TestSuite.Conformance)]
public sealed class ConformanceCoverageTests
{
    private static readonly Assembly[] Suites =
        [typeof(InProcessConformance).Assembly, typeof(ConformanceCoverageTests).Assembly];

    [Fact]
    public void Every_public_store_has_a_conformance_suite_subclass()
    {
        // Internal store wrappers, such as the one for warm-up, have no public contract.
        var stores = LibraryAssemblies.All.SelectMany(a => a.GetTypes())
            .Where(t =>
                t is { IsInterface: false, IsAbstract: false, IsVisible: true } &&
                t.IsAssignableTo(typeof(IElectionStore)))
            .ToHashSet();
        // TestElection is a helper for users' tests that is built on the in-process store.
        stores.Remove(typeof(TestElection));
        var tested =
            Suites.SelectMany(a => a.GetTypes()).Where(t => !t.IsAbstract).Select(GetTestedStore).OfType<Type>();
        stores.ExceptWith(tested);
        Assert.Empty(stores);
    }

    private static Type? GetTestedStore(Type test)
    {
        for (var type = test; type is not null; type = type.BaseType)
        {
            if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(StoreConformance<>))
                return type.GenericTypeArguments[0];
        }

        return null;
    }
}
