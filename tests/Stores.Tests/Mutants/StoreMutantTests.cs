using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Mutants;

/// <summary>Verifies on a real server that the Redis tests detect every mutant.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Mutants)]
public sealed class RedisMutantTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Every_mutant_is_detected()
    {
        await using var server = new RedisServer();
        await new StoreMutantRunner(output).RunAsync(server, RedisMutants.All);
    }

    [Fact]
    public async Task Every_mutant_that_causes_a_hang_is_detected()
    {
        await using var server = new RedisServer();
        await new StoreMutantRunner(output).RunAsync(server, RedisMutants.Hanging);
    }
}

/// <summary>Verifies on a real server that the PostgreSQL tests detect every mutant.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Mutants)]
public sealed class PostgresMutantTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Every_mutant_is_detected()
    {
        await using var server = new PostgresServer();
        await new StoreMutantRunner(output).RunAsync(server, PostgresMutants.All);
    }

    [Fact]
    public async Task Every_mutant_that_causes_a_hang_is_detected()
    {
        await using var server = new PostgresServer();
        await new StoreMutantRunner(output).RunAsync(server, PostgresMutants.Hanging);
    }
}

/// <summary>Verifies on a real server that the etcd tests detect every mutant.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Mutants)]
public sealed class EtcdMutantTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Every_mutant_is_detected()
    {
        await using var server = new EtcdServer();
        await new StoreMutantRunner(output).RunAsync(server, EtcdMutants.All);
    }
}

/// <summary>Checks without compiling that the source text which each mutant replaces still exists.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Mutants)]
public sealed class StoreMutantSourceTests
{
    [Fact]
    public void Every_mutant_matches_the_library_source_exactly_once()
    {
        StoreMutant[] mutants =
        [
            .. RedisMutants.All, .. RedisMutants.Hanging, .. PostgresMutants.All, .. PostgresMutants.Hanging,
            .. EtcdMutants.All,
        ];
        Assert.Empty(LibraryCompiler.FindStale(mutants.Select(m => m.Mutant)));
    }
}
