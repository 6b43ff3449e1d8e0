using AspireElection.Stores;
using Microsoft.Extensions.Hosting;

namespace AspireElection;

/// <summary>The application and the environment to which a node belongs.</summary>
internal sealed record DeploymentName(string Application, string Environment)
{
    private const char Separator = '/';

    /// <summary>Both names have to fit in a member's address.</summary>
    private const int MaxLength = 200;

    public bool IsProduction => IsIn(Environments.Production);

    /// <summary>Returns null if either name is missing.</summary>
    public static DeploymentName? Create(string? application, string? environment)
    {
        if (string.IsNullOrWhiteSpace(application) || string.IsNullOrWhiteSpace(environment))
            return null;

        return new(
            UntrustedText.Line(application, MaxLength),
            UntrustedText.Line(environment.Replace(Separator, '_'), MaxLength));
    }

    /// <summary>Returns null unless the text is a result of <see cref="ToText"/>.</summary>
    public static DeploymentName? Parse(string? text) =>
        text?.Split(Separator, 2) is [var environment, var application] ? Create(application, environment) : null;

    public string ToText() => $"{Environment}{Separator}{Application}";

    /// <summary>Ignores case, as the host does.</summary>
    public bool IsIn(string environment) => Environment.Equals(environment, StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Two applications never conflict. A worker ignores <c>ASPNETCORE_ENVIRONMENT</c>, so two applications of one
    /// environment often disagree on its name.
    /// </summary>
    public bool ConflictsWith(DeploymentName? other) => other?.Application == Application && !other.IsIn(Environment);
}
