using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>
/// Verifies the safety checks of the fault test harness with synthetic histories: incorrect elections, and correct ones
/// that closely resemble them.
/// </summary>
[Suite(TestSuite.Faults)]
public sealed class RecordingTests
{
    private readonly Recording _recording = new((_, _) => TimeSpan.Zero);

    [Fact]
    public void A_clean_handover_is_not_a_safety_violation()
    {
        RecordStatus("n1#1", 10, 12, 1, isLeader: true);
        RecordStatus("n1#1", 90, 95, 1, isLeader: true);
        RecordStatus("n1#1", 100, 105, 1, isLeader: false);
        _recording.OnBecameLeader("n2#1", At(96), 2);
        RecordStatus("n2#1", 98, 99, 2, isLeader: true);
        RecordStatus("n2#1", 200, 201, 2, isLeader: true);
        _recording.OnRegisterWrite(At(95), 1);
        _recording.OnRegisterWrite(At(99), 2);
        Assert.Empty(_recording.Violations());
    }

    [Fact]
    public void Overlapping_status_polls_of_two_leaders_that_can_be_ordered_are_not_a_safety_violation()
    {
        // The two status requests overlap, so the nodes may have reported leading one after the other.
        RecordStatus("n1#1", 10, 100, 1, isLeader: true);
        RecordStatus("n2#1", 20, 90, 2, isLeader: true);
        Assert.Empty(_recording.Violations());
    }

    [Fact]
    public void A_became_leader_event_starts_the_recorded_leadership_at_the_timestamp_of_the_event()
    {
        RecordStatus("n1#1", 10, 12, 1, isLeader: true);
        RecordStatus("n1#1", 50, 52, 1, isLeader: true);
        _recording.OnBecameLeader("n2#1", At(45), 2);
        Assert.Empty(_recording.Violations());
        RecordStatus("n2#1", 60, 62, 2, isLeader: true);
        Assert.Contains("two leaders for 5.0 ms", SingleViolation(), StringComparison.Ordinal);
    }

    [Fact]
    public void Two_leaders_are_a_safety_violation_once_the_allowed_overlap_is_exceeded()
    {
        _recording.AllowOverlap(At(0), At(30), TimeSpan.FromMilliseconds(20));
        RecordStatus("n1#1", 10, 12, 1, isLeader: true);
        RecordStatus("n2#1", 20, 22, 2, isLeader: true);
        RecordStatus("n2#1", 60, 62, 2, isLeader: true);
        RecordStatus("n1#1", 40, 42, 1, isLeader: true);
        Assert.Empty(_recording.Violations());
        RecordStatus("n1#1", 50, 52, 1, isLeader: true);
        Assert.Contains("two leaders for 28.0 ms", SingleViolation(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_reports_a_decreasing_term_is_a_safety_violation()
    {
        RecordStatus("n1#1", 10, 12, 7, isLeader: false);
        RecordStatus("n1#1", 20, 22, 6, isLeader: false);
        Assert.Contains("n1#1 went back from term 7 to 6", SingleViolation(), StringComparison.Ordinal);
    }

    [Fact]
    public void Leading_with_a_lower_fencing_token_after_a_higher_one_is_a_safety_violation()
    {
        RecordStatus("n1#1", 10, 12, 7, isLeader: true);
        RecordStatus("n1#1", 20, 22, 7, isLeader: true);
        RecordStatus("n2#1", 30, 32, 6, isLeader: true);
        Assert.Contains(
            "n2#1 led with token 6 after n1#1 had led with token 7", SingleViolation(), StringComparison.Ordinal);
    }

    [Fact]
    public void Two_leaders_with_the_same_fencing_token_are_a_safety_violation()
    {
        RecordStatus("n1#1", 10, 12, 7, isLeader: true);
        RecordStatus("n2#1", 30, 32, 7, isLeader: true);
        Assert.Contains("term 7 was led by n1#1 and by n2#1", SingleViolation(), StringComparison.Ordinal);
    }

    [Fact]
    public void Resuming_a_term_after_stepping_down_is_a_safety_violation()
    {
        RecordStatus("n1#1", 10, 12, 7, isLeader: true);
        RecordStatus("n1#1", 20, 22, 7, isLeader: false);
        RecordStatus("n1#1", 30, 32, 7, isLeader: true);
        Assert.Contains("n1#1 leads in term 7 again", SingleViolation(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_accepted_write_with_a_stale_fencing_token_is_a_safety_violation()
    {
        _recording.OnRegisterWrite(At(10), 7);
        _recording.OnRegisterWrite(At(20), 8);
        _recording.OnRegisterWrite(At(30), 7);
        Assert.Contains("the register went back from token 8 to 7", SingleViolation(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_job_that_moves_between_nodes_without_overlap_is_not_a_safety_violation()
    {
        _recording.OnJobStarted("n1#1", At(10), 1);
        _recording.OnJobEnded("n1#1", At(50), 1);
        _recording.OnJobStarted("n2#1", At(50), 2);
        _recording.OnProcessStopped("n2#1", At(80));
        _recording.OnJobStarted("n3#1", At(90), 3);
        Assert.Empty(_recording.Violations());
        Assert.Equal([("n3#1", 3L)], _recording.RunningJobs);
    }

    [Fact]
    public void A_job_that_runs_on_two_nodes_concurrently_is_a_safety_violation()
    {
        _recording.OnJobStarted("n1#1", At(10), 1);
        _recording.OnJobStarted("n2#1", At(40), 2);
        // The event that ends the job run on n1 may not have been read yet, so no overlap is reported.
        Assert.Empty(_recording.Violations());
        _recording.OnLeadershipEnded("n1#1", At(55), 1);
        Assert.Contains(
            "the job ran on n1#1 in term 1 and on n2#1 in term 2 for 15.0 ms",
            SingleViolation(),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_process_kill_ends_a_job_run_even_if_the_job_start_event_is_read_later()
    {
        _recording.OnProcessStopped("n1#1", At(30));
        _recording.OnJobStarted("n2#1", At(40), 2);
        _recording.OnJobStarted("n1#1", At(10), 1);
        Assert.Empty(_recording.Violations());
        Assert.Equal([("n2#1", 2L)], _recording.RunningJobs);
    }

    [Fact]
    public void A_job_on_two_nodes_is_a_safety_violation_once_the_allowed_overlap_is_exceeded()
    {
        _recording.AllowOverlap(At(30), At(60), TimeSpan.FromMilliseconds(12));
        _recording.OnJobStarted("n1#1", At(10), 1);
        _recording.OnJobStarted("n2#1", At(40), 2);
        _recording.OnLeadershipEnded("n1#1", At(50), 1);
        Assert.Empty(_recording.Violations());
        _recording.OnJobStarted("n3#1", At(58), 3);
        _recording.OnJobEnded("n2#1", At(75), 2);
        Assert.Contains("for 17.0 ms", SingleViolation(), StringComparison.Ordinal);
    }

    private static TimeSpan At(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private void RecordStatus(string process, double sent, double received, long term, bool isLeader) =>
        _recording.OnStatus(process, At(sent), At(received), term, isLeader);

    private string SingleViolation() => Assert.Single(_recording.Violations());
}
