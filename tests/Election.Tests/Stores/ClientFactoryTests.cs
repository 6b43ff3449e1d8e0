using System.Globalization;
using System.Runtime.CompilerServices;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Tests.Stores;

/// <summary>Tests an error in the application's factory of a client, whose message may quote a password.</summary>
public sealed class ClientFactoryTests
{
    [Theory]
    [InlineData("redis", false)]
    [InlineData("redis", true)]
    [InlineData("postgres", false)]
    [InlineData("postgres", true)]
    public async Task The_error_names_the_method_and_keeps_the_stack_but_not_the_message(string store, bool isWrapped)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_ => CreateClient<NpgsqlDataSource>(isWrapped));
        builder.Services.AddSingleton(_ => CreateClient<IConnectionMultiplexer>(isWrapped));
        var election = builder.AddElection("shop");
        _ = store == "redis" ? election.UseRedis() : election.UsePostgres();
        using var host = builder.Build();

        var error = await Assert.ThrowsAnyAsync<Exception>(async () =>
            await host.Services.GetRequiredKeyedService<IElectionStore>("shop").ReadAsync("shop", "", default));

        Assert.Contains($"FormatException at {GetType().FullName}.{nameof(ReadPoolSize)} ", error.Message);
        Assert.Contains(nameof(CreateClient), error.StackTrace);
        Assert.DoesNotContain("hunter2", error.ToString());
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static T CreateClient<T>(bool isWrapped)
    {
        try
        {
            throw new NotSupportedException($"The pool size {ReadPoolSize()} should have been invalid.");
        }
        catch (FormatException invalid) when (isWrapped)
        {
            throw new InvalidOperationException(invalid.Message, invalid);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining | MethodImplOptions.NoOptimization)]
    private static int ReadPoolSize() => int.Parse("hunter2", CultureInfo.InvariantCulture);
}
