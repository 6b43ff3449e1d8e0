using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using AspireElection.Jobs;

namespace AspireElection.Hosting;

/// <summary>
/// Finds the members of a job class that look like those of <see cref="ILeaderJob"/>, but are never called through it.
/// The compiler does not warn if the interface's default member applies instead.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A member that was trimmed is only not checked.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A member that was trimmed is only not checked.")]
internal static class UnboundMembers
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public |
        BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public static IEnumerable<string> FindProblems(ILeaderJob job) =>
        from binding in ListBindings(job.GetType())
        let member = FindNamesake(job.GetType(), binding.Contract)
        where member is not null && IsIgnored(member, binding) && !HasSameValue(member, binding, job)
        let type = member.DeclaringType!.Name
        select $"{type}.{member.Name} would be ignored, because it does not implement {nameof(ILeaderJob)}." +
            $"{member.Name}. Make it a public instance {(member is MethodInfo ? "method" : "property")}, and add " +
            $"{nameof(ILeaderJob)} to the base list of {type}";

    private static IEnumerable<Binding> ListBindings(Type type)
    {
        try
        {
            var map = type.GetInterfaceMap(typeof(ILeaderJob));
            return map.InterfaceMethods.Zip(map.TargetMethods, (contract, target) => new Binding(contract, target));
        }
        catch (NotSupportedException)
        {
            // Native AOT omits the metadata of methods that no code reflects on.
            return [];
        }
    }

    /// <summary>Returns the most derived member that has the name and the signature of the interface's.</summary>
    private static MemberInfo? FindNamesake(Type job, MethodInfo contract)
    {
        var name = contract.IsSpecialName ? contract.Name["get_".Length..] : contract.Name;
        for (var type = job; type is not null; type = type.BaseType)
        {
            if (type.GetMember(name, Declared).FirstOrDefault(member => Resembles(member, contract)) is { } namesake)
                return namesake;
        }

        return null;
    }

    private static bool Resembles(MemberInfo member, MethodInfo contract) => member switch
    {
        PropertyInfo property => property.CanRead && property.PropertyType == contract.ReturnType,
        FieldInfo field => field.FieldType == contract.ReturnType,
        MethodInfo method => method.IsPublic && method.ReturnType == contract.ReturnType &&
            ParameterTypes(method).SequenceEqual(ParameterTypes(contract)),
        _ => false,
    };

    private static IEnumerable<Type> ParameterTypes(MethodInfo method) =>
        method.GetParameters().Select(parameter => parameter.ParameterType);

    /// <summary>An explicit implementation may call a member that its own class declares or inherits.</summary>
    private static bool IsIgnored(MemberInfo member, Binding binding)
    {
        if (binding.Target?.DeclaringType is not { } implementer)
            return false;

        var method = (member as PropertyInfo)?.GetMethod ?? member as MethodInfo;
        var introducer = (method?.GetBaseDefinition() ?? member).DeclaringType!;
        return implementer.IsInterface || introducer.IsSubclassOf(implementer);
    }

    /// <summary>A class may pass its member to the base class, as in <c>: base(Name)</c>.</summary>
    private static bool HasSameValue(MemberInfo member, Binding binding, ILeaderJob job)
    {
        if (member is MethodInfo)
            return false;

        try
        {
            var value = member is FieldInfo field ? field.GetValue(job) : ((PropertyInfo)member).GetValue(job);
            return Equals(value, binding.Contract.Invoke(job, null));
        }
        catch (TargetInvocationException)
        {
            return false;
        }
    }

    private sealed record Binding(MethodInfo Contract, MethodInfo? Target);
}
