using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using AspireElection.Jobs;

namespace AspireElection.Hosting;

/// <summary>Finds the fields in which a job class would keep state, and lose it with each instance.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A field that was trimmed is only not checked.")]
internal static class JobFields
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Returns why the class of a newly created job needs a registration, or null if it needs none.</summary>
    public static string? FindProblem(ILeaderJob job)
    {
        List<string> names = [];
        for (var type = job.GetType(); type is not null; type = type.BaseType)
            names.AddRange(type.GetFields(Declared).Where(field => IsState(field, job)).Select(NameOf));
        if (names.Count == 0)
            return null;

        var name = job.GetType().Name;
        return $"{name} is created for each run, so it would lose what it keeps in {string.Join(" and ", names)}. " +
            $"Register the class: with AddSingleton<{name}>() if it keeps state between runs, and otherwise with " +
            $"AddScoped<{name}>()";
    }

    private static bool IsState(FieldInfo field, ILeaderJob job)
    {
        var value = field.GetValue(job);
        return (!field.IsInitOnly || IsMutableCollection(field.FieldType, value)) && !IsParameter(field, value, job);
    }

    /// <summary>Whether the field holds a parameter of the constructor, which the next instance gets too.</summary>
    private static bool IsParameter(FieldInfo field, object? value, ILeaderJob job)
    {
        var isCapturedByCompiler = field.Name.EndsWith(">P", StringComparison.Ordinal);
        if (isCapturedByCompiler)
            return true;

        var mayBeService = value is not (null or string or ValueType);
        return mayBeService && job.GetType().GetConstructors()
            .SelectMany(constructor => constructor.GetParameters())
            .Any(parameter =>
                parameter.ParameterType.IsAssignableTo(field.FieldType) &&
                parameter.ParameterType.IsInstanceOfType(value));
    }

    /// <summary>The declared type decides, because the class can change the collection only through it.</summary>
    private static bool IsMutableCollection(Type declared, object? value)
    {
        if (declared.IsArray)
            return value is Array { Length: > 0 } array && IsBlank(array);

        for (var type = declared; type is not null; type = type.BaseType)
        {
            if (type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) != true)
                continue;

            var isCollection = value is IEnumerable || type.Name == typeof(PriorityQueue<,>).Name;
            var isReadOnly = type.Namespace is "System.Collections.Immutable" or "System.Collections.Frozen" ||
                type.Name.Contains("ReadOnly", StringComparison.Ordinal) ||
                type.Name.StartsWith(nameof(IEnumerable), StringComparison.Ordinal);
            return isCollection && !isReadOnly;
        }

        return false;
    }

    /// <summary>An array that is created with its values is a table of constants, but a blank one is filled.</summary>
    private static bool IsBlank(Array array)
    {
        var blank = (Array)array.Clone();
        Array.Clear(blank);
        return array.Cast<object>().SequenceEqual(blank.Cast<object>());
    }

    /// <summary>The field of a property is named <c>&lt;Property&gt;k__BackingField</c>.</summary>
    private static string NameOf(FieldInfo field) => $"'{field.Name.TrimStart('<').Split('>')[0]}'";
}
