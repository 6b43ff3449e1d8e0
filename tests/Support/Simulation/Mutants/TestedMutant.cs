using System.Reflection;

namespace AspireElection.Tests.Mutants;

/// <summary>A mutant, and the synchronous test without parameters that must detect it.</summary>
internal sealed record TestedMutant(Mutant Mutant, TestClass Class, string Method)
{
    private const int MaxMessageLength = 1000;

    /// <summary>Runs the test against the context's library. Returns <c>test|-|message</c> if it fails.</summary>
    public string? RunTest(MutantLoadContext context)
    {
        var type = context.Copy(Class);
        var test = type.GetMethod(Method) ?? throw new MissingMethodException(Class.FullName, Method);
        try
        {
            test.Invoke(Activator.CreateInstance(type), null);
            return null;
        }
        catch (TargetInvocationException failure)
        {
            var message = failure.InnerException!.Message.ReplaceLineEndings(" ");
            return $"{Method}|-|{message[..Math.Min(message.Length, MaxMessageLength)]}";
        }
    }
}
