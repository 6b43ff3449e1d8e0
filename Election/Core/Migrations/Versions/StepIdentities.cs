namespace AspireElection.Migrations;

/// <summary>Identifies the versioned steps of a build, and refuses those that could be mistaken for others.</summary>
internal static class StepIdentities
{
    private const string AddNames = "Give each a name, as in AddMigrations(migrate, version: \"1\", name: \"prices\")";

    /// <exception cref="InvalidOperationException">Two steps cannot be distinguished.</exception>
    public static OrderedDictionary<IMigrationStep, VersionedStep> Of(IReadOnlyList<IMigrationStep> steps)
    {
        OrderedDictionary<IMigrationStep, VersionedStep> identities = [];
        foreach (var service in steps.Where(step => step.VersionedName is not null).GroupBy(step => step.VersionedName))
        {
            foreach (var (position, step) in service.Index())
                identities.Add(step, new(service.Key!, position, step.GivenName, step.Version));

            var lacksName = service.Any(step => step.GivenName is null);
            var hasName = service.Any(step => step.GivenName is not null);
            var sharesVersion = service.CountBy(step => step.Version).Any(version => version.Value > 1);
            if (lacksName && (hasName || sharesVersion))
            {
                throw new InvalidOperationException(
                    $"Several migration steps of {service.Key} have a version, but not all have a name. {AddNames}.");
            }
        }

        var named = identities.Values.Where(step => step.Name is not null).GroupBy(step => step.NameId);
        if (named.FirstOrDefault(equal => equal.Count() > 1)?.First() is { } duplicate)
            throw new InvalidOperationException($"The migration step {duplicate} was added twice. Rename one.");

        return identities;
    }

    /// <summary>
    /// Returns the note that a list of several unnamed steps has begun, which distinguishes its unfinished run from a
    /// changed list. Returns null for other steps.
    /// </summary>
    public static string? ListNoteOf(IGrouping<string, VersionedStep> service) =>
        service.Count(step => step.Name is null) > 1
            ? $"begun {service.Key}:{string.Join(':', service.Select(step => step.Version))}"
            : null;

    /// <summary>Throws if a step that has no record may have succeeded at another position.</summary>
    public static void ThrowIfAmbiguous(IGrouping<string, VersionedStep> service, StepRecords records)
    {
        var pending = service.Where(step => !records.HasSucceeded(step)).ToList();
        if (pending.Find(records.MayHaveMoved) is { } moved)
        {
            throw new InvalidOperationException(
                $"It is unclear whether the migration step {moved} has run, because that version is recorded for a " +
                "step at another position. If the step has not run, give it an unused version. If it has, keep any " +
                "name that it had, or first deploy the previous steps, in their order and each with a name.");
        }

        var isNewList = ListNoteOf(service) is { } note && !records.Notes.Contains(note);
        if (isNewList && pending.Count > 0 && records.HasAnyOf(service.Key))
        {
            throw new InvalidOperationException(
                $"The migration steps of {service.Key} that have a version have changed, and have no names. " +
                $"{AddNames}, and keep the earlier steps in their positions for that deployment.");
        }
    }

    /// <summary>Throws if a pending step without a name may have succeeded under another service type.</summary>
    public static void ThrowIfTypeMayHaveChanged(IReadOnlyCollection<VersionedStep> steps, StepRecords records)
    {
        var services = steps.Select(step => step.Service);
        foreach (var step in steps.Where(step => step.Name is null && !records.HasSucceeded(step)))
        {
            if (records.ServicesWith(step.Version).Except(services).FirstOrDefault() is not { } former)
                continue;

            throw new InvalidOperationException(
                $"It is unclear whether the migration step {step} has run, because that version has succeeded for " +
                $"{former}, which has no such step in this build. If the type was renamed or moved, remove the " +
                "step, or give it a name in a deployment before the move. A name that it receives now makes it a " +
                "new step, which runs.");
        }
    }
}
