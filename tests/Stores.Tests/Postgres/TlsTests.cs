using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Tests.Postgres;

public sealed class TlsTests : DedicatedServerFacts
{
    [Fact]
    public async Task The_root_certificate_of_the_data_source_is_trusted_and_a_missing_one_is_named()
    {
        var verifying = $"{Server.ConnectionString};SSL Mode=VerifyFull";
        Assert.Contains(
            "No SSL enabled connection", await GetAcquireErrorAsync(CreateStore(verifying)), StringComparison.Ordinal);
        using var certificate = await Server.EnableTlsAsync();

        var untrusted = await GetAcquireErrorAsync(CreateStore(verifying));
        Assert.Contains("the TLS handshake failed (The remote certificate", untrusted, StringComparison.Ordinal);
        Assert.DoesNotContain("running", untrusted, StringComparison.Ordinal);

        var source = DisposeAfterTest(new NpgsqlDataSourceBuilder(verifying).UseRootCertificate(certificate).Build());
        var store = DisposeAfterTest(new PostgresStore(source, Clock));
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await using var observer = store.ObserveAsync(Election, TestCancellation).GetAsyncEnumerator(TestCancellation);
        Assert.True(await observer.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        Assert.Equal(grant.Term.Token, observer.Current.Leader?.Term);
    }
}
