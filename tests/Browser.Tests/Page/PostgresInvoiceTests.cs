using AspireElection.Tests.AppHost;
using Npgsql;

namespace AspireElection.Tests.Page;

/// <summary>Tests the demo's job <c>invoices</c> as the AppHost runs it, with PostgreSQL as its database.</summary>
[Collection("redis")]
public sealed class PostgresInvoiceTests(RedisRun run)
{
    [Fact]
    public async Task An_occurrence_that_runs_twice_creates_one_invoice()
    {
        const string Night = "8 Jan 2020 03:05 America/New_York";
        await using var browser = await run.OpenSettledAsync();
        var page = browser.Page;
        await page.Locator(".jobs").GetByRole(AriaRole.Link, new() { Name = "invoices" }).ClickAsync();
        await page.GetByLabel("Scheduled time").FillAsync(Night);
        await page.GetByLabel("Key, or empty").FillAsync("contoso");
        var done = page.Locator("#recent tbody tr", new() { HasText = Night }).Locator("[data-outcome=done]");

        for (var runs = 1; runs <= 2; runs++)
        {
            await page.GetByRole(AriaRole.Button, new() { Name = "Run occurrence" }).ClickAsync();
            await AspireRun.Expect(page.Locator("#receipt")).ToContainTextAsync("Requested 1 run of invoices");
            await AspireRun.Expect(done).ToHaveCountAsync(runs);
        }

        await using var database =
            NpgsqlDataSource.Create((await run.Topology.Application.GetConnectionStringAsync("postgres"))!);
        await using var tenants = database.CreateCommand(
            "SELECT string_agg(tenant, ' ') FROM invoices WHERE occurrence = '2020-01-08T08:05:00Z'");
        Assert.Equal("contoso", await tenants.ExecuteScalarAsync());
    }
}
