using System.Reflection;
using AspireElection.Conformance;
using AspireElection.Stores.Files;
using AspireElection.Stores.InProcess;
using AspireElection.Stores.Quorum;
using AspireElection.Testing;
using AspireElection.Tests.Conventions;

namespace AspireElection.Tests.Stores;

/// <summary>Finds public stores whose contract is not tested.</summary>
internal static class ConformanceCoverage
{
    /// <summary>The stores that need no server. The quick tests cover them, and the server tests all others.</summary>
    public static IReadOnlyList<Type> Embedded { get; } =
        [typeof(InProcessStore), typeof(FileStore), typeof(QuorumStore)];

    /// <summary>Returns the stores for which an assembly has no subclass of the conformance suite.</summary>
    public static HashSet<Type> FindUntested(Assembly tests)
    {
        // Internal store wrappers, such as the one for warm-up, have no public contract.
        var stores = LibraryAssemblies.All.SelectMany(a => a.GetTypes())
            .Where(t =>
                t is { IsInterface: false, IsAbstract: false, IsVisible: true } &&
                t.IsAssignableTo(typeof(IElectionStore)))
            .ToHashSet();
        // TestElection is a helper for users' tests that is built on the in-process store.
        stores.Remove(typeof(TestElection));
        var tested = tests.GetTypes().Where(t => !t.IsAbstract).Select(GetTestedStore).OfType<Type>();
        stores.ExceptWith(tested);
        return stores;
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
