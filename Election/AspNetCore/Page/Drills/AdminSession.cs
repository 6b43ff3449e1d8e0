using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Authorization;

namespace AspireElection.Dashboard.Drills;

/// <summary>
/// Controls access to the failover tests. A single-use admin link issues a key, which the page's script stores and each
/// form submits. A cookie would be unsafe: cookies are not scoped by port, so the browser would send it to any other
/// server on this machine.
/// </summary>
internal sealed class AdminSession(PageSettings settings)
{
    private const int MostLinks = 16;

    private readonly string _key = NewSecret();
    private readonly Lock _gate = new();

    /// <summary>The tokens of unused admin links, oldest first.</summary>
    private readonly List<string> _unused = settings.Admin.Page is { } token ? [token] : [];

    /// <summary>Whether admin access is configured, by both tokens or by an authorization policy.</summary>
    public bool IsOffered => settings.Policy is not null || settings.Admin.Missing.Count == 0;

    /// <summary>Whether <paramref name="key"/> is the admin key, which is valid until this process exits.</summary>
    public bool Has(string? key) => IsOffered && key is not null && Same(key, _key);

    /// <summary>
    /// Exchanges the token of an admin link for the key. Returns null if the token is wrong or already used.
    /// </summary>
    public string? Open(string? token)
    {
        if (!IsOffered || token is null)
            return null;
        lock (_gate)
            return _unused.RemoveAll(t => Same(t, token)) > 0 ? _key : null;
    }

    /// <summary>Returns the key if a policy is configured and the user satisfies it; otherwise null.</summary>
    public async Task<string?> KeyOfAsync(HttpContext http) => settings.Policy is not null && await PassesAsync(http) ? _key : null;

    /// <summary>Whether the request has the key and its user still satisfies the policy, if there is one.</summary>
    public async Task<bool> MayAsync(HttpContext http, string? key) => Has(key) && await PassesAsync(http);

    private async Task<bool> PassesAsync(HttpContext http) => settings.Policy is not { } policy
        || (await http.RequestServices.GetRequiredService<IAuthorizationService>().AuthorizeAsync(http.User, policy)).Succeeded;

    /// <summary>Creates the token of a new admin link for another browser.</summary>
    public string NewLink()
    {
        var token = NewSecret();
        lock (_gate)
        {
            _unused.Add(token);
            if (_unused.Count > MostLinks)
                _unused.RemoveAt(0);
        }

        return token;
    }

    private static string NewSecret() => RandomNumberGenerator.GetHexString(64, lowercase: true);

    /// <summary>
    /// Compares hashes in constant time, so timing reveals neither the content nor the length of a secret.
    /// </summary>
    private static bool Same(string one, string other) => CryptographicOperations.FixedTimeEquals(
        SHA256.HashData(Encoding.UTF8.GetBytes(one)), SHA256.HashData(Encoding.UTF8.GetBytes(other)));
}
