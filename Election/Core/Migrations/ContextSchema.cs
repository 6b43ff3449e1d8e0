using System.Reflection;

namespace AspireElection.Migrations;

/// <summary>Reads the schema of an EF Core context by reflection, as <see cref="ClientConnection"/> does.</summary>
internal static class ContextSchema
{
    private const string Ef = "Microsoft.EntityFrameworkCore";

    private static readonly PropertyInfo? Model = Type.GetType($"{Ef}.DbContext, {Ef}")?.GetProperty("Model");

    private static readonly MethodInfo? GetDefaultSchema =
        Type.GetType($"{Ef}.RelationalModelExtensions, {Ef}.Relational")?.GetMethod("GetDefaultSchema");

    private static readonly PropertyInfo? Services =
        Type.GetType($"{Ef}.Infrastructure.IInfrastructure`1[[System.IServiceProvider, System.ComponentModel]], {Ef}")
            ?.GetProperty("Instance");

    private static readonly Type? Options = Type.GetType($"{Ef}.Infrastructure.IDbContextOptions, {Ef}");

    private static readonly MethodInfo? Extract =
        Type.GetType($"{Ef}.Infrastructure.RelationalOptionsExtension, {Ef}.Relational")?.GetMethod("Extract");

    private static readonly PropertyInfo? HistorySchema =
        Type.GetType($"{Ef}.Infrastructure.RelationalOptionsExtension, {Ef}.Relational")
            ?.GetProperty("MigrationsHistoryTableSchema");

    /// <summary>Returns the default schema of a relational context, or else that of its history, or null.</summary>
    public static string? Of(object context)
    {
        // An invalid model throws here, and its message must reach the log.
        var model = Model!.GetValue(context, BindingFlags.DoNotWrapExceptions, null, null, null);
        if (GetDefaultSchema!.Invoke(null, [model]) is string schema)
            return schema;

        var options = ((IServiceProvider)Services!.GetValue(context)!).GetService(Options!);
        return (string?)HistorySchema!.GetValue(Extract!.Invoke(null, [options]));
    }
}
