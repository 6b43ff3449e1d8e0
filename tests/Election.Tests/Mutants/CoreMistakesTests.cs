using System.Reflection;
using AspireElection.Tests.Simulation;
using AspireElection.Tests.Simulation.Histories;
using AspireElection.Tests.Stores.Quorum.Histories;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// The checkers of the simulation are shown to fail: each of these mistakes is caught by one of them.
/// </summary>
[FullTier]
[Collection(ExclusiveCpuCollection.Name)]
public sealed class CoreMistakesTests(ITestOutputHelper output)
{
    /// <summary>At most; the first failure ends it, and few mistakes need more than a hundred.</summary>
    private const int Histories = 4000;

    private const double SecondsForOne = 600;

    /// <summary>
    /// Compiling the mutants takes minutes; this reports within seconds which ones no longer match the source text.
    /// </summary>
    [Fact]
    public void Each_mistake_has_its_place_in_the_library() =>
        Assert.Empty(
            LibraryCompiler.Misplaced(
            [
                .. CoreMistakes.All, .. SharedSessionMistakes.All, .. SimulatedStoreMistakes.OfRedis,
                .. SimulatedStoreMistakes.OfEtcd, .. SimulatedStoreMistakes.OfFiles, .. RaftMistakes.All,
            ]));

    [Fact]
    public void Each_mistake_in_the_core_is_caught() => Catch(CoreMistakes.All, string.Empty);

    [Fact]
    public void Each_mistake_with_shared_sessions_is_caught_by_a_history() =>
        Catch(SharedSessionMistakes.All, nameof(StoreKind.Session));

    [Fact]
    public void Each_mistake_of_the_Redis_store_is_caught_by_a_history() =>
        Catch(SimulatedStoreMistakes.OfRedis, nameof(StoreKind.LeaseDuration));

    [Fact]
    public void Each_mistake_of_the_etcd_store_is_caught_by_a_history() =>
        Catch(SimulatedStoreMistakes.OfEtcd, nameof(StoreKind.Queue));

    [Fact]
    public void Each_mistake_of_the_file_store_is_caught_by_a_history() =>
        Catch(SimulatedStoreMistakes.OfFiles, nameof(StoreKind.Folder));

    private void Catch(IReadOnlyList<Mistake> mistakes, string store) =>
        MistakeHunt.Catch(output, mistakes, (world, mistake) =>
        {
            var prove = world.Copy(typeof(MutationEntryPoint))
                .GetMethod(nameof(MutationEntryPoint.FirstFailure), BindingFlags.Static | BindingFlags.Public)!;
            return (string?)prove.Invoke(
                null, [1ul, mistake == Mistake.None ? 100 : Histories, SecondsForOne, store, string.Empty]);
        });
}
