using Microsoft.AspNetCore.Builder;
using StackExchange.Redis;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// The <c>dotnet new web</c> template, with an idle Redis client if a connection string is set. It exits when its
/// standard input closes.
/// </summary>
internal static class EmptyWebApplication
{
    public const string CommandName = "web";
    private const string Address = "http://127.0.0.1:0";

    public static void Run()
    {
        using var client = Environment.GetEnvironmentVariable(ContenderCommand.ConnectionVariable)
            is { Length: > 0 } redis
            ? ConnectionMultiplexer.Connect(redis)
            : null;
        var web = WebApplication.CreateBuilder().Build();
        web.MapGet("/", () => "Hello World!");
        _ = web.RunAsync(Address);
        Console.In.ReadToEnd();
    }
}
