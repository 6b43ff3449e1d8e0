using System.Security.Cryptography;
using System.Text;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Commands;

namespace AspireElection.Dashboard.Access;

/// <summary>
/// Controls access to the commands. A single-use admin link issues the admin key, which the election page's
/// script stores and each form submits. A cookie would be unsafe: cookies are not scoped by port, so the browser would
/// send it to any other server on this machine.
/// </summary>
/// <remarks>
/// With an authorization policy, one replica may render a form and another receive it, so no secret of this process can
/// be required. The policy and the request's origin decide, and the key is a placeholder.
/// </remarks>
internal sealed class AdminSession(PageSettings settings)
{
    /// <summary>The remedy for a visitor whose key <see cref="IsExpiredKey"/> recognizes.</summary>
    public const string AccessHasEnded =
        "Your admin access ended when the election page restarted. " +
        "Open the newest dashboard-admin: link in the console.";

    private const int MaxUnusedLinks = 16;

    private readonly string _key = settings.Policy is null ? CreateSecret() : "policy";
    private readonly Lock _gate = new();

    /// <summary>The tokens of unused admin links, oldest first.</summary>
    private readonly List<string> _unusedTokens = settings.Admin.Page is { } token ? [token] : [];

    /// <summary>
    /// Whether admin access is configured, either by the page's and the workers' admin tokens or by an authorization
    /// policy.
    /// </summary>
    public bool IsEnabled => settings.Policy is not null || settings.Admin.Missing.Count == 0;

    /// <summary>Whether <paramref name="key"/> is the admin key, which is valid until this process exits.</summary>
    public bool IsValidKey(string? key) => IsEnabled && key is not null && SecretsEqual(key, _key);

    /// <summary>Whether a visitor has a key that this process has not issued.</summary>
    public bool IsExpiredKey(string? key) =>
        IsEnabled && settings.Policy is null && !string.IsNullOrEmpty(key) && !IsValidKey(key);

    /// <summary>
    /// Exchanges the token of an admin link for the admin key. Returns null if the token is wrong or already used.
    /// </summary>
    public string? Redeem(string? token)
    {
        if (!IsEnabled || token is null)
            return null;
        lock (_gate)
        {
            if (_unusedTokens.RemoveAll(t => SecretsEqual(t, token)) == 0)
                return null;
        }

        if (token == settings.Admin.Page)
            settings.Admin.OnPageTokenUsed?.Invoke();

        return _key;
    }

    /// <summary>
    /// Returns the admin key if the user satisfies the authorization policy or, without a policy, if the request has
    /// the key. The response may then have details that readers must not see, so no cache may store it.
    /// </summary>
    public async Task<string?> GetKeyAsync(HttpContext http)
    {
        var isAdmin = settings.Policy is { } policy
            ? await PageAuthorization.SatisfiesAsync(http, policy)
            : IsValidKey(http.Request.Headers[CommandEndpoints.KeyHeader]);
        if (!isAdmin)
            return null;

        http.Response.Headers.CacheControl = "no-store";
        return _key;
    }

    /// <summary>
    /// Whether the request may give commands. Both checks prevent cross-site request forgery: another site can post a
    /// form here, but can neither read the admin key nor hide its origin.
    /// </summary>
    public async Task<bool> IsAuthorizedAsync(HttpContext http, string? key) =>
        settings.Policy is { } policy
            ? !RequestOrigin.IsCrossOrigin(http.Request) && await PageAuthorization.SatisfiesAsync(http, policy)
            : IsValidKey(key);

    /// <summary>Creates the token of a new admin link for another browser.</summary>
    public string CreateLinkToken()
    {
        var token = CreateSecret();
        lock (_gate)
        {
            _unusedTokens.Add(token);
            if (_unusedTokens.Count > MaxUnusedLinks)
                _unusedTokens.RemoveAt(0);
        }

        return token;
    }

    private static string CreateSecret() => RandomNumberGenerator.GetHexString(64, lowercase: true);

    /// <summary>
    /// Compares hashes in constant time, so timing reveals neither the content nor the length of a secret.
    /// </summary>
    public static bool SecretsEqual(string one, string other) => CryptographicOperations.FixedTimeEquals(
        SHA256.HashData(Encoding.UTF8.GetBytes(one)), SHA256.HashData(Encoding.UTF8.GetBytes(other)));
}
