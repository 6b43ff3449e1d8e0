namespace AspireElection;

/// <summary>
/// Lets jobs and migrations take part in a candidate's lifetime, without the election code depending on them.
/// </summary>
internal interface ICandidateWorkload
{
    /// <summary>Whether a job or service of the leader is running on this node. Runs no application code.</summary>
    bool IsBusy { get; }

    /// <summary>Adds the work to the candidate. Idempotent, and called before the candidate starts.</summary>
    void Prepare();

    /// <summary>Wraps application work, so that it waits for whatever must finish first in a term.</summary>
    Func<Leadership, Task> Gate(Func<Leadership, Task> work);

    /// <summary>Called when more work may start, which for the first time precedes <see cref="OnStarted"/>.</summary>
    void OnAdmitted();

    /// <summary>Called once, after the candidate's loops have started.</summary>
    void OnStarted();

    /// <summary>Called when <see cref="LocalNode.IsPassive"/> may have changed.</summary>
    void OnPassiveChanged();

    /// <summary>Stops the work that runs outside a term.</summary>
    Task StopAsync();
}
