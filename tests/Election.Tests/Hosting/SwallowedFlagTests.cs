using AspireElection.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Hosting;

/// <summary>Command lines in which .NET reads one of the library's flags as the value of another argument.</summary>
public sealed class SwallowedFlagTests
{
    private const string Flag = "--AspireElection:Observer=true";

    [Theory]
    [InlineData("/data/orders.csv")]
    [InlineData("/data/2027-01-31T10:00.csv")]
    [InlineData("--verbose")]
    public async Task A_flag_that_became_a_value_fails_the_start(string before)
    {
        using var host = Build("import", before, Flag);

        var error = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains("the flag '--AspireElection:Observer'", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Flag, "import", "/data/orders.csv")]
    [InlineData("import", "orders.csv", Flag)]
    public async Task A_flag_that_applies_is_accepted_even_if_a_variable_repeats_it(params string[] arguments)
    {
        using var host = Build(arguments);

        await host.StartAsync();
        await host.StopAsync();
    }

    private static IHost Build(params string[] arguments)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = arguments });
        builder.Configuration.AddInMemoryCollection([new("SHOP_ARGUMENTS", Flag)]);
        builder.AddElection("shop", options => options.WarmUp = false).UseInProcess();
        return builder.Build();
    }
}
