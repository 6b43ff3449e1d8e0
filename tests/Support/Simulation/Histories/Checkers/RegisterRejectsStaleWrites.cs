namespace AspireElection.Tests.Histories;

/// <summary>
/// A fenced resource never accepts a write from an older term after one from a newer term, nor a write with the same
/// token from a different holder.
/// </summary>
internal sealed class RegisterRejectsStaleWrites : Checker
{
    private Term? _last;

    public RegisterRejectsStaleWrites(History history)
        : base(history) => history.Register.Accepted += OnAccepted;

    private void OnAccepted(Term term, string operation)
    {
        if (_last is { } last &&
            (term.Token < last.Token || (term.Token == last.Token && term.Candidate != last.Candidate)))
            Fail(
                $"the register accepted a {operation} with token {term.Token} from {term.Candidate} after token " +
                $"{last.Token} from {last.Candidate}");
        _last = term;
    }
}
