using System.Reflection;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Tests.Mutants;
using Xunit.Sdk;
using Xunit.v3;

namespace AspireElection.Stores.Tests.Mutants;

/// <summary>
/// Runs facts of this assembly in a mistaken world, as xunit runs them in this one, on servers of this one.
/// </summary>
internal sealed class FactRun(MistakenWorld world, IReadOnlyList<RealServer> servers)
{
    /// <summary>Above every bound of the facts themselves.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    /// <summary>What a fact complains of; null when it passes with all its data.</summary>
    public async Task<string?> ComplaintOfAsync(Fact fact)
    {
        var method = world.Copy(fact.Class).GetMethod(fact.Method)
            ?? throw new InvalidOperationException($"{fact.Class.Name} has no fact {fact.Method} any more.");
        var data = fact.Data is { } one ? [one] : await DataOfAsync(method);
        foreach (var values in data.Count > 0 ? data : [[]])
        {
            if (await ComplaintOfAsync(method, values) is { } complaint)
                return complaint;
        }

        return null;
    }

    private static async Task<List<object?[]>> DataOfAsync(MethodInfo method)
    {
        await using var disposals = new DisposalTracker();
        List<object?[]> rows = [];
        foreach (var attribute in method.GetCustomAttributes<DataAttribute>())
            rows.AddRange((await attribute.GetData(method, disposals)).Select(row => row.GetData()));
        return rows;
    }

    private async Task<string?> ComplaintOfAsync(MethodInfo method, object?[] values)
    {
        var arguments = method.ReflectedType!.GetConstructors().Single().GetParameters().Select(ArgumentOf).ToArray();
        var facts = Activator.CreateInstance(method.ReflectedType, arguments)!;
        var lifetime = facts as IAsyncLifetime;
        try
        {
            await (lifetime?.InitializeAsync().AsTask() ?? Task.CompletedTask).WaitAsync(s_limit);
            await ((Task)method.Invoke(facts, values)!).WaitAsync(s_limit);
            return null;
        }
        catch (Exception exception) when (exception.GetBaseException() is not SkipException)
        {
            return exception.GetBaseException() is var cause && cause is XunitException
                ? cause.Message.ReplaceLineEndings(" ")
                : $"{cause.GetType().Name}: {cause.Message.ReplaceLineEndings(" ")}";
        }
        finally
        {
            await (lifetime?.DisposeAsync().AsTask() ?? Task.CompletedTask).WaitAsync(s_limit);
        }
    }

    private object ArgumentOf(ParameterInfo parameter) => parameter.ParameterType == typeof(ITestOutputHelper)
        ? TestContext.Current.TestOutputHelper!
        : servers.Single(s => s.GetType().Name == parameter.ParameterType.Name).AttachedAs(parameter.ParameterType);
}

/// <summary>One fact by its name; of a theory all that it says, or what it says of one set of data.</summary>
internal sealed record Fact(Type Class, string Method, object?[]? Data = null);
