using System.Runtime.InteropServices;

namespace AspireElection.Timing;

/// <summary>
/// A <see cref="TimeProvider"/> whose timestamps keep advancing while the machine is suspended. The clocks of .NET stop
/// during a suspend on Linux, so a leader would resume and trust a lease that expired hours ago.
/// </summary>
/// <remarks>
/// It uses <c>CLOCK_BOOTTIME</c> on Linux, the performance counter on Windows and <c>CLOCK_MONOTONIC_RAW</c> on macOS.
/// Its timers are the system's, which do stop during a suspend, so the library checks this clock periodically while it
/// waits for a deadline.
/// </remarks>
public sealed partial class BootClock : TimeProvider
{
    private const int LinuxBootTime = 7;
    private const int MacMonotonicRaw = 4;
    private const long NanosecondsPerSecond = 1_000_000_000;

    private static readonly int ClockId = SelectClockId();

    private BootClock()
    {
    }

    /// <summary>The shared instance.</summary>
    public static BootClock Instance { get; } = new();

    /// <inheritdoc/>
    public override long TimestampFrequency => ClockId >= 0 ? NanosecondsPerSecond : base.TimestampFrequency;

    /// <inheritdoc/>
    public override long GetTimestamp()
    {
        if (ClockId < 0)
            return base.GetTimestamp();
        Timespec time;
        if ((Environment.Is64BitProcess ? ClockGetTime(ClockId, out time) : ClockGetTime64(ClockId, out time)) != 0)
            throw new InvalidOperationException($"The clock {ClockId} of this system cannot be read.");
        return time.Seconds * NanosecondsPerSecond + time.Nanoseconds;
    }

    /// <summary>Returns the ID to pass to <c>clock_gettime</c>, or -1 to use the timestamps of .NET.</summary>
    private static int SelectClockId()
    {
        if (OperatingSystem.IsLinux())
            return LinuxBootTime;
        if (OperatingSystem.IsMacOS())
            return MacMonotonicRaw;
        return -1;
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [SuppressGCTransition]
    private static partial int ClockGetTime(int clock, out Timespec time);

    /// <summary>
    /// In a 32-bit process, the layout that <c>clock_gettime</c> expects depends on the C library. This entry point has
    /// a 64-bit <c>time_t</c> in both glibc 2.34 and musl 1.2, and .NET 11 does not run on earlier versions on 32-bit
    /// Arm.
    /// </summary>
    [LibraryImport("libc", EntryPoint = "__clock_gettime64")]
    [SuppressGCTransition]
    private static partial int ClockGetTime64(int clock, out Timespec time);

    /// <summary>The nanoseconds are a C <c>long</c>. In a 32-bit process, four bytes of padding follow them.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 16)]
    private struct Timespec
    {
        public long Seconds;
        public nint Nanoseconds;
    }
}
