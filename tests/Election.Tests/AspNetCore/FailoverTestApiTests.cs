using AspireElection.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using static AspireElection.Tests.AspNetCore.Replicas;

namespace AspireElection.Tests.AspNetCore;

/// <summary>Tests the failover tests of an application that also maps the page and the admin API.</summary>
[Suite(TestSuite.Slow)]
public sealed class FailoverTestApiTests : IAsyncDisposable
{
    private const string Token = "the token of this test";
    private const string Bearer = $"Authorization: Bearer {Token}";

    private readonly Replicas _replicas = new();

    public ValueTask DisposeAsync() => _replicas.DisposeAsync();

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    public async Task Without_a_token_the_routes_and_an_added_one_respond_with_404(string? token)
    {
        _replicas.Extend = election => election.AddFailoverTests(token);
        var one = await _replicas.StartLeaderAsync("one");

        foreach (var route in new[] { "pause", "cut", "handover", "own" })
            Assert.Equal(404, (await _replicas.PostAsync(one, $"shop/{route}", null, Bearer)).Status);
    }

    [Fact]
    public async Task A_route_requires_the_token_even_from_an_admin_of_the_application()
    {
        _replicas.Extend = election => election.AddFailoverTests(Token);
        var one = await _replicas.StartLeaderAsync("one");
        await _replicas.SignInAsync(one);

        Assert.Equal(401, (await _replicas.PostAsync(one, "shop/pause")).Status);
        Assert.Equal(401, (await _replicas.PostAsync(one, "shop/own", null, $"{Bearer}x")).Status);
        Assert.Equal(404, (await _replicas.PostAsync(one, "other/own", null, Bearer)).Status);
        Assert.Equal(new(200, "shop"), await _replicas.PostAsync(one, "shop/own", null, Bearer));
        Assert.Equal(202, (await _replicas.PostAsync(one, "shop/jobs/report/pause")).Status);
    }

    [Fact]
    public async Task The_page_of_a_follower_makes_the_leader_resign_although_the_admin_API_has_that_route()
    {
        _replicas.Extend = election => election.AddFailoverTests(Token);
        var one = await _replicas.StartLeaderAsync("one");
        var two = await _replicas.StartAsync("two");
        await _replicas.SignInAsync(two);
        Assert.Equal($"{one.Node.Leader!.Term}", await _replicas.Http.GetStringAsync(new Uri(one.Root, "shop/leader")));
        var page = "";
        await Wait.UntilAsync(
            async () => (page = await _replicas.Http.GetStringAsync(two.Root)).Contains("one has led"),
            "the page shows the leader");

        var response = await _replicas.PostAsync(two, "drills", Form(page, "drill", "resign"));

        Assert.Equal(303, response.Status);
        await Wait.UntilAsync(() => two.Node.IsLeader, "two leads");
    }

    [Theory]
    [InlineData("geheim", "has 6 characters; allowed: at least 16")]
    [InlineData("geheim and long enough ", "has leading or trailing whitespace")]
    [InlineData("geheim und groß genug", "not printable ASCII")]
    public async Task An_invalid_token_fails_the_start_and_is_not_shown(string token, string expected)
    {
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        builder.AddElection("shop").UseInProcess().AddFailoverTests(token);
        await using var app = builder.Build();
        app.MapFailoverTests();

        var error = await Assert.ThrowsAsync<OptionsValidationException>(() => app.StartAsync());

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("geheim", error.ToString(), StringComparison.Ordinal);
    }
}
