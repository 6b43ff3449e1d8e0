using System.Runtime.InteropServices;

namespace AspireElection.Timing;

/// <summary>
/// A <see cref="TimeProvider"/> whose timestamps go on while the host is suspended. The clocks that .NET offers stand
/// still in a suspend on Linux: a leader would wake up and trust in a lease that ended hours ago.
/// </summary>
/// <remarks>
/// Linux: <c>CLOCK_BOOTTIME</c>; Windows: the performance counter; macOS: <c>CLOCK_MONOTONIC_RAW</c>. Timers are the
/// system's and do stand still, therefore waits for a deadline are cut into slices and look at the clock after each.
/// </remarks>
public sealed partial class BootClock : TimeProvider
{
    private const int LinuxBootTime = 7;
    private const int MacMonotonicRaw = 4;
    private const long NanosecondsPerSecond = 1_000_000_000;

    private static readonly int ClockId = OperatingSystem.IsLinux() ? LinuxBootTime
        : OperatingSystem.IsMacOS() ? MacMonotonicRaw
        : -1;

    private BootClock()
    {
    }

    /// <summary>The one clock of the process.</summary>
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

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [SuppressGCTransition]
    private static partial int ClockGetTime(int clock, out Timespec time);

    /// <summary>
    /// In a 32-bit process, the layout that <c>clock_gettime</c> expects depends on the C library. This entry point has a 64-bit
    /// <c>time_t</c> in both glibc 2.34 and musl 1.2, and .NET 10 does not run on earlier versions on 32-bit Arm.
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
