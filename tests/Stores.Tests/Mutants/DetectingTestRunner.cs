using System.Reflection;
using AspireElection.Tests.Servers;
using Xunit.Sdk;
using Xunit.v3;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// Runs tests of this assembly in a mutant's load context, as xUnit would, against servers that are already running.
/// </summary>
internal sealed class DetectingTestRunner(MutantLoadContext context, IReadOnlyList<RealServer> servers)
{
    /// <summary>The time limit for one test, which is longer than every timeout in the tests themselves.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    /// <summary>Returns the test's first failure message, or null if it passes with all of its data.</summary>
    public async Task<string?> RunAsync(DetectingTest test)
    {
        var method = context.Copy(test.Class).GetMethod(test.Method)
            ?? throw new InvalidOperationException($"The test {test.Class.Name}.{test.Method} does not exist.");
        var data = test.Data is { } row ? [row] : await GetDataAsync(method);
        foreach (var values in data.Count > 0 ? data : [[]])
        {
            if (await InvokeAsync(method, values) is { } failure)
                return failure;
        }

        return null;
    }

    private static async Task<List<object?[]>> GetDataAsync(MethodInfo method)
    {
        await using var disposals = new DisposalTracker();
        List<object?[]> rows = [];
        foreach (var attribute in method.GetCustomAttributes<DataAttribute>())
            rows.AddRange((await attribute.GetData(method, disposals)).Select(row => row.GetData()));
        return rows;
    }

    private async Task<string?> InvokeAsync(MethodInfo method, object?[] values)
    {
        var arguments = method.ReflectedType!.GetConstructors().Single().GetParameters().Select(Resolve).ToArray();
        var instance = Activator.CreateInstance(method.ReflectedType, arguments)!;
        var lifetime = instance as IAsyncLifetime;
        try
        {
            await (lifetime?.InitializeAsync().AsTask() ?? Task.CompletedTask).WaitAsync(s_timeout);
            await ((Task)method.Invoke(instance, values)!).WaitAsync(s_timeout);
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
            await (lifetime?.DisposeAsync().AsTask() ?? Task.CompletedTask).WaitAsync(s_timeout);
        }
    }

    private object Resolve(ParameterInfo parameter) => parameter.ParameterType == typeof(ITestOutputHelper)
        ? TestContext.Current.TestOutputHelper!
        : servers.Single(s => s.GetType().Name == parameter.ParameterType.Name).AttachAs(parameter.ParameterType);
}
