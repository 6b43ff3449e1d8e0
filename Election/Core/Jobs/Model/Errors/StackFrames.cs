using System.Diagnostics;
using System.Text.RegularExpressions;

namespace AspireElection.Jobs;

/// <summary>Finds and formats the stack frames of an exception that belong to the application.</summary>
internal static partial class StackFrames
{
    /// <summary>
    /// Lists the frames from the innermost exception outward, such as <c>Shop.Report.Sum in Report.cs:42</c>.
    /// </summary>
    public static IEnumerable<string> OfApplication(Exception exception)
    {
        var frames = ListFrames(exception);
        var own = ApplicationAssemblies.Select(frames.ConvertAll(frame => frame.Assembly));
        return frames.Where(frame => own.Contains(frame.Assembly)).Select(Format).Distinct();
    }

    private static List<Frame> ListFrames(Exception exception)
    {
        Stack<Exception> causes = [];
        for (var cause = exception; cause is not null; cause = cause.InnerException)
            causes.Push(cause);

        List<Frame> frames = [];
        foreach (var frame in causes.SelectMany(cause => new StackTrace(cause, fNeedFileInfo: true).GetFrames()))
        {
            // Unlike GetMethod, this works in a trimmed or ahead-of-time compiled application.
            var method = DiagnosticMethodInfo.Create(frame);
            if (method is { DeclaringAssemblyName: { } assembly, DeclaringTypeName: { } type })
                frames.Add(new(assembly.Split(',')[0], $"{type}+{method.Name}", frame));
        }

        return frames;
    }

    private static string Format(Frame frame)
    {
        var method = GetSourceName(frame.Method);
        // The path is that of the build machine, whose separator may differ.
        var file = frame.Location.GetFileName()?.Split('/', '\\')[^1];
        var text = file is null
            ? method
            : FormattableString.Invariant($"{method} in {file}:{frame.Location.GetFileLineNumber()}");
        // The end of a long frame has the method and the line.
        return text.Length > ErrorSite.MaxFrameLength ? $"…{text[^(ErrorSite.MaxFrameLength - 1)..]}" : text;
    }

    /// <summary>
    /// Replaces the compiler's names for asynchronous methods, lambdas and local functions with those in the source.
    /// </summary>
    private static string GetSourceName(string method)
    {
        var parts = method.Split('+');
        var declared = parts.TakeWhile(part => !part.StartsWith('<')).Select(part => part.Split('`')[0]);
        var generated = string.Concat(parts.SkipWhile(part => !part.StartsWith('<')));
        var enclosing = SourceNames().Matches(generated).Select(match => match.Value);
        return string.Join('.', declared.Concat(enclosing));
    }

    /// <summary>Matches the method in <c>&lt;Sum&gt;d__3</c>, and the local function in <c>g__Add|0_1</c>.</summary>
    [GeneratedRegex(@"(?<=<)[^<>]+(?=>)|(?<=g__)\w+(?=\|)")]
    private static partial Regex SourceNames();

    private sealed record Frame(string Assembly, string Method, StackFrame Location);
}
