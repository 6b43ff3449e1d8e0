namespace AspireElection.Jobs;

/// <summary>Describes a job's exception for its record.</summary>
internal static class ErrorText
{
    /// <summary>Returns the message, followed by the innermost exception if that adds something.</summary>
    public static string Of(Exception exception)
    {
        var cause = exception;
        while (cause.InnerException is { } inner)
            cause = inner;
        var message = exception.Message;
        // A wrapper that quotes its cause may omit the error code in front, and the details on further lines.
        var gist = cause.Message.Split('\n', 2)[0].Split(": ", 2)[^1].Trim();
        // The outer message is shortened, so that the cause fits in the history.
        return cause is OperationCanceledException || message.Contains(gist, StringComparison.Ordinal)
            ? message
            : $"{Truncate(message, PastRun.MaxErrorLength / 3)} Cause: {cause.GetType().Name}: {cause.Message}";
    }

    /// <summary>Truncates a message, which may quote its entire input, so that it fits in the ledger.</summary>
    public static string? Truncate(string? message, int maxLength)
    {
        var text = message?.ReplaceLineEndings(" ");
        if (text is null || text.Length <= maxLength)
            return text;
        var end = maxLength - 1;
        return $"{text[..(char.IsHighSurrogate(text[end - 1]) ? end - 1 : end)]}…";
    }
}
