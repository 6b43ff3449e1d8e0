using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace AspireElection.Stores;

/// <summary>
/// Reports an exception from the application's factory of a client without its message, which may quote a connection
/// string. The cause may also be other code of the factory, so the stack traces are kept. They contain no values.
/// </summary>
internal static class ClientFactoryError
{
    /// <summary>Whether the exception, or one that a container has wrapped in it, is a parse error.</summary>
    public static bool MayQuoteSecret(Exception? exception) => exception switch
    {
        // A missing setting has no text to hide.
        null or ArgumentNullException => false,
        _ => DoubtfulAddress.IsParseError(exception) || MayQuoteSecret(exception.InnerException),
    };

    /// <summary>Names the innermost exception, and the first frame outside the framework.</summary>
    public static string Describe(Exception exception)
    {
        var frames = TraceOf(exception).Split('\n').Select(line => line.Split('(')[0].Trim());
        var frame = frames.FirstOrDefault(IsOutsideFramework);
        return $"{exception.GetBaseException().GetType().Name} {frame} (not shown: it may contain a password)";
    }

    /// <summary>Gives a new exception the stack traces of the hidden one and its causes.</summary>
    public static T WithTraceOf<T>(this T replacement, Exception hidden)
        where T : Exception
    {
        ExceptionDispatchInfo.SetRemoteStackTrace(replacement, TraceOf(hidden).TrimEnd());
        return replacement;
    }

    private static bool IsOutsideFramework(string frame) =>
        frame.Split(' ', '.') is ["at", not ("System" or "Microsoft"), ..];

    /// <summary>The innermost trace comes first.</summary>
    private static string TraceOf(Exception? exception) =>
        exception is null ? "" : TraceOf(exception.InnerException) + new StackTrace(exception, fNeedFileInfo: true);
}
