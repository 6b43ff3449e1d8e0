using Xunit.Sdk;

namespace AspireElection.Tests.Billing;

/// <summary>Runs <c>samples/Billing</c> as three processes.</summary>
public abstract class BillingTests(string kind)
{
    [Fact]
    public async Task Each_tenant_has_exactly_one_invoice_for_each_local_date_without_an_operator()
    {
        await using var scenario = new BillingScenario("Billing", kind);
        await scenario.RunAsync();
    }

    [Fact]
    public async Task A_plain_fenced_transaction_bills_a_tenant_twice_in_the_same_scenario()
    {
        await using var scenario = new BillingScenario("FencedBilling", kind);
        var failure = await Assert.ThrowsAsync<FailException>(scenario.RunAsync);
        Assert.Contains(BillingScenario.DuplicateMessage, failure.Message, StringComparison.Ordinal);
    }
}

[Suite(TestSuite.Faults)]
public sealed class PostgresBillingTests() : BillingTests("postgres");

[Suite(TestSuite.Faults)]
public sealed class MariaDbBillingTests() : BillingTests("mariadb");
