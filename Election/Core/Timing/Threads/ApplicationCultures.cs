using System.Globalization;

namespace AspireElection.Timing;

/// <summary>
/// The cultures that the application has set for the code that starts its host. An ordinary hosted service inherits
/// them with the execution context, from which leader work is detached.
/// </summary>
internal sealed class ApplicationCultures
{
    private static readonly Lazy<ExecutionContext> EmptyContext = new(CaptureEmptyContext);

    // A culture is null if the application has not set it, so that the work follows the default of the process.
    private volatile CultureInfo? _culture;
    private volatile CultureInfo? _uiCulture;

    /// <summary>Adopts the caller's cultures.</summary>
    public void Capture()
    {
        var culture = CultureInfo.CurrentCulture;
        var uiCulture = CultureInfo.CurrentUICulture;
        ExecutionContext.Run(EmptyContext.Value, _ => KeepUnlessDefault(), null);

        // A modified clone equals its original, so the references are compared.
        void KeepUnlessDefault()
        {
            _culture = ReferenceEquals(culture, CultureInfo.CurrentCulture) ? null : culture;
            _uiCulture = ReferenceEquals(uiCulture, CultureInfo.CurrentUICulture) ? null : uiCulture;
        }
    }

    /// <summary>Returns a function that runs the work with the cultures.</summary>
    public Func<Task> ApplyTo(Func<Task> work)
    {
        if (_culture is null && _uiCulture is null)
            return work;

        // An asynchronous function restores the thread's cultures when it returns or yields.
        return async () =>
        {
            if (_culture is { } culture)
                CultureInfo.CurrentCulture = culture;
            if (_uiCulture is { } uiCulture)
                CultureInfo.CurrentUICulture = uiCulture;
            await work();
        };
    }

    /// <summary>Only a thread that has not inherited a context can provide an empty one.</summary>
    private static ExecutionContext CaptureEmptyContext()
    {
        ExecutionContext? context = null;
        var thread = new Thread(() => context = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return context!;
    }
}
