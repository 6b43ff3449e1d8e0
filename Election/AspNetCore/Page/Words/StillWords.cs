using System.ComponentModel;
using AspireElection.Dashboard.Timeline;

namespace AspireElection.Dashboard.Words;

/// <summary>Describes the state of an election at a past time.</summary>
/// <param name="Condition">The condition at that time.</param>
/// <param name="Sentence">The headline, which names the leader.</param>
/// <param name="After">How long the state lasted and what followed it.</param>
/// <param name="Title">The title of the browser tab.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StillWords(Condition Condition, string Sentence, string After, string Title)
{
    public static StillWords Of(string election, Course course, DateTimeOffset at, DateTimeOffset now)
    {
        var stretch = course.At(at);
        var next = course.Stretches.FirstOrDefault(s => s.From >= stretch.To && s != stretch);
        var when = $"At {Texts.Clock(at, now)} UTC";
        var since = stretch.From == DateTimeOffset.MinValue ? "" : $" since {Texts.Clock(stretch.From, now)}";
        return stretch.Kind switch
        {
            StretchKind.Led => new(
                Condition.Fine,
                $"{when}, {stretch.Node} had led {election} in term {Texts.Term(stretch.Term)}{since}.",
                next is null ? $"It is still the leader after {Texts.Duration(now - stretch.From)}." : $"{End(stretch, next, now)} {Then(next)}",
                $"{stretch.Node} led · {Texts.Clock(at, now)} · {election}"),
            StretchKind.Leaderless => new(
                Condition.Leaderless,
                $"{when}, {election} had been without a leader{since}{(stretch.Why.Length > 0 ? $": {stretch.Why}" : "")}.",
                next is null ? $"There is still no leader after {Texts.Duration(now - stretch.From)}."
                    : $"The gap lasted {TransitionWords.Brief(stretch.Length)}, until {Texts.Clock(stretch.To, now)}. {Then(next)}",
                $"no leader · {Texts.Clock(at, now)} · {election}"),
            _ => new(
                Condition.Looking,
                $"The leader of {election} at {Texts.Clock(at, now)} UTC is unknown because {stretch.Why}.",
                (stretch.Node is { } node ? $"{node} led in term {Texts.Term(stretch.Term)}{since}, but the end of that term is unknown. " : "")
                    + (next is null ? "There is no later data." : $"Data is available from {Texts.Clock(stretch.To, now)}. {Then(next)}"),
                $"no data · {Texts.Clock(at, now)} · {election}"),
        };
    }

    private static string End(Stretch stretch, Stretch next, DateTimeOffset now) =>
        $"The term lasted {Texts.Duration(stretch.Length)}, until {Texts.Clock(next.From, now)}.";

    private static string Then(Stretch next) => next.Kind switch
    {
        StretchKind.Led => $"Then {next.Node} became leader in term {Texts.Term(next.Term)}.",
        StretchKind.Leaderless => $"Then there was no leader for {TransitionWords.Brief(next.Length)}{(next.Why.Length > 0 ? $": {next.Why}" : "")}.",
        _ => $"The next leader is unknown because {next.Why}.",
    };
}
