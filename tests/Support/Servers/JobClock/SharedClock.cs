using System.IO.MemoryMappedFiles;

namespace AspireElection.Tests.JobClock;

/// <summary>
/// A clock that runs in real time, and that a test can advance for several processes simultaneously. Its offset from
/// the system's clock is in a memory-mapped file. Its timers are the system's, so they do not end early.
/// </summary>
internal sealed class SharedClock : TimeProvider, IDisposable
{
    /// <summary>The variable that gives a process the path of the clock's file.</summary>
    public const string PathVariable = "ELECTION_TEST_JOB_CLOCK";

    private readonly string _path;
    private readonly MemoryMappedFile _file;
    private readonly MemoryMappedViewAccessor _offset;

    public SharedClock(string path)
    {
        _path = path;
        var stream = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        _file = MemoryMappedFile.CreateFromFile(
            stream, null, sizeof(long), MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: false);
        _offset = _file.CreateViewAccessor();
    }

    /// <summary>The variables with which an unmodified application schedules its jobs by this clock.</summary>
    public IReadOnlyDictionary<string, string> Variables => new Dictionary<string, string>
    {
        ["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location,
        [PathVariable] = _path,
    };

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    private TimeSpan Offset => new(_offset.ReadInt64(0));

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + Offset;

    public override long GetTimestamp() => (System.GetElapsedTime(0) + Offset).Ticks;

    /// <summary>Only one process may call this.</summary>
    public void Advance(TimeSpan time) => _offset.Write(0, (Offset + time).Ticks);

    /// <inheritdoc cref="Advance"/>
    public void AdvanceTo(DateTimeOffset time) => Advance(time - GetUtcNow());

    public void Dispose()
    {
        _offset.Dispose();
        _file.Dispose();
    }
}
