using System.Reflection;

namespace AspireElection.Jobs;

/// <summary>
/// Awaits the tasks that the application's task has as its result. <c>StartNew</c> and <c>ContinueWith</c> return such
/// a task for an asynchronous function, and it completes at that function's first <c>await</c>.
/// </summary>
internal static class NestedTask
{
    /// <summary>Waits for a task and those inside it, and returns the innermost one, which has succeeded.</summary>
    public static async Task<Task> AwaitAsync(Task task)
    {
        await task;
        switch (task)
        {
            case Task<ValueTask> outer:
                await await outer;
                return task;
            case Task<ValueTask<JobOutcome>> outer:
                return await AwaitAsync((await outer).AsTask());
        }

        switch (FindInnerTasks(task))
        {
            case Task inner:
                return await AwaitAsync(inner);
            case Task[] several:
                await Task.WhenAll(several.Select(AwaitAsync));
                return task;
            default:
                return task;
        }
    }

    /// <summary><see cref="Task{TResult}"/> is invariant, so no cast covers every type of inner task.</summary>
    private static object? FindInnerTasks(Task task)
    {
        for (var type = task.GetType(); type is not null; type = type.BaseType)
        {
            if (!type.IsGenericType || type.GetGenericTypeDefinition() != typeof(Task<>))
                continue;

            var result = type.GenericTypeArguments[0];
            if (!result.IsAssignableTo(typeof(Task)) && !result.IsAssignableTo(typeof(Task[])))
                return null;

            // The trimmer keeps the property of the definition, but cannot see a lookup on the constructed type.
            var property = typeof(Task<>).GetProperty(nameof(Task<>.Result))!;
            return ((PropertyInfo)type.GetMemberWithSameMetadataDefinitionAs(property)).GetValue(task);
        }

        return null;
    }
}
