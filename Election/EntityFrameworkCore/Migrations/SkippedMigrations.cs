using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace AspireElection.Migrations;

/// <summary>Finds a migration that EF Core skips silently, because its attributes are missing.</summary>
internal static class SkippedMigrations
{
    /// <exception cref="InvalidOperationException">There is such a migration.</exception>
    public static void ThrowIfAny(DbContext context, string election)
    {
        var migrations = context.GetService<IMigrationsAssembly>();
        // A replacement of this service has its own way to find migrations.
        if (migrations.GetType().Assembly != typeof(Migration).Assembly)
            return;

        var classes = LoadTypes(migrations.Assembly).Where(type => type.IsSubclassOf(typeof(Migration))).ToList();
        var bases = classes.Select(type => type.BaseType!)
            .Select(type => type.IsGenericType ? type.GetGenericTypeDefinition() : type);
        var skipped = classes.Except(migrations.Migrations.Values).Except(bases)
            .FirstOrDefault(type => type is { IsAbstract: false, IsGenericType: false } && MayBelongTo(context, type));
        if (skipped is null)
            return;

        throw new InvalidOperationException(
            $"Election '{election}': EF Core would skip the migration {skipped}, because it lacks the attribute " +
            $"[DbContext(typeof({context.GetType().Name}))] or [Migration(\"id\")]. Restore its Designer file, or " +
            "add both attributes. If it must not run, delete the class or make it abstract.");
    }

    private static bool MayBelongTo(DbContext context, Type migration)
    {
        var owners = migration.GetCustomAttributes<DbContextAttribute>().ToList();
        var isOwn = owners.Exists(owner => owner.ContextType == context.GetType());
        return owners.Count == 0 || (isOwn && !migration.IsDefined(typeof(MigrationAttribute)));
    }

    /// <summary>Like EF Core, this ignores a type whose dependency is not deployed.</summary>
    public static IEnumerable<Type> LoadTypes(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partial)
        {
            return partial.Types.OfType<Type>();
        }
    }
}
