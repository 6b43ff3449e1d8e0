using System.Text;
using AspireElection.DemoPlumbing;

namespace AspireElection.Tests.Workers;

/// <summary>Tests the format and delivery of the event lines that a worker prints to standard output.</summary>
public sealed class OutputTests
{
    private static readonly DateTimeOffset At =
        new DateTimeOffset(2026, 3, 4, 6, 7, 8, TimeSpan.FromHours(1)).AddMicroseconds(123456);

    [Fact]
    public void Worker_console_lines_for_election_events_have_the_documented_format()
    {
        var text = new EventText("n1", useColors: false);
        const string Time = "2026-03-04T05:07:08.123456Z";
        Assert.Equal($"{Time} ✅ [n1] Leader election started. Press Ctrl+C to stop", text.Started(At));
        Assert.Equal($"{Time} 🎉 [n1] BECAME LEADER term=7", text.BecameLeader(At, 7));
        Assert.Equal(
            $"{Time} ⚠️ [n1] LOST LEADERSHIP term=7 reason=preempted",
            text.LostLeadership(At, 7, LossReason.Preempted));
        Assert.Equal($"{Time} 📣 [n1] NEW LEADER n2 term=8", text.NewLeader(At, new Leader("n2", "x", null, 8, At)));
        Assert.Equal("👑 [n1] Status: LEADER - Heartbeat at 05:07:08", text.Status(At, isLeader: true));
        Assert.Equal("👥 [n1] Status: FOLLOWER - Heartbeat at 05:07:08", text.Status(At, isLeader: false));
    }

    [Fact]
    public void Color_codes_surround_a_console_line_without_changing_its_text()
    {
        var plain = new EventText("n1", useColors: false).BecameLeader(At, 7);
        Assert.Equal($"\e[32m{plain}\e[0m", new EventText("n1", useColors: true).BecameLeader(At, 7));
    }

    [Fact]
    public void A_blocked_output_stream_does_not_block_writers()
    {
        using var blocked = new BlockedStream();
        using (var lines = new LineWriter(blocked))
        {
            for (var i = 0; i < 5000; i++)
                lines.Write("a line");
        }

        blocked.Open.Set();
    }

    [Fact]
    public void Disposing_the_line_writer_flushes_the_queued_output_lines()
    {
        using var output = new MemoryStream();
        using (var lines = new LineWriter(output))
        {
            lines.Write("one");
            lines.Write("two ✅");
        }

        Assert.Equal("one\ntwo ✅\n", Encoding.UTF8.GetString(output.ToArray()));
    }

    [Fact]
    public void Writing_lines_to_a_closed_output_stream_does_not_throw()
    {
        using var closed = new BlockedStream { IsBroken = true };
        using var lines = new LineWriter(closed);
        lines.Write("one");
        lines.Write("two");
    }

    private sealed class BlockedStream : MemoryStream
    {
        public ManualResetEventSlim Open { get; } = new();

        public bool IsBroken { get; init; }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (IsBroken)
                throw new IOException("Broken pipe");
            Open.Wait(TimeSpan.FromSeconds(30));
        }
    }
}
