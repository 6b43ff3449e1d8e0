using System.Collections;
using System.Reflection;
using AspireElection.DemoPlumbing.Settings;
using AspireElection.Workers.Settings;

namespace AspireElection.Tests.Workers;

/// <summary>
/// Logs, exceptions and debuggers call <c>ToString</c> on settings objects, so the result must never contain a secret.
/// </summary>
public sealed class SecretsTests
{
    private const string Secret = "geheim1234567890";

    private static readonly Dictionary<string, string> ConfiguredVariables = new()
    {
        ["ELECTION_STORE"] = "quorum",
        ["NODE_ID"] = "a",
        ["PEERS"] = "a=http://127.0.0.1:7101,b=http://127.0.0.1:7102",
        ["ELECTION_CLUSTER_KEY"] = Secret,
        ["ELECTION_ADMIN_TOKEN"] = Secret,
        ["DASHBOARD_ADMIN_TOKEN"] = Secret,
        ["DATABASE_URL"] = $"postgres://u:{Secret}@h/db",
        ["ConnectionStrings__postgres"] = $"Host=h;Username=u;Password={Secret}",
        ["ConnectionStrings__redis"] = $"h:6379,password={Secret}",
        ["ConnectionStrings__etcd"] = $"http://h:2379;Username=u;Password={Secret}",
    };

    public static TheoryData<string> Variables => [.. SettingsTable.All.Where(s => s.IsSecret).Select(s => s.Variable)];

    [Fact]
    public void ToString_of_worker_settings_contains_no_secret()
    {
        var settings = SettingsReader.Read([], ConfiguredVariables.GetValueOrDefault, _ => null).Settings!;
        AssertNoSecretInToString(
        [
            settings,
            settings.Quorum!,
            SettingValues.Read(SettingsTable.CommandLine, [], ConfiguredVariables.GetValueOrDefault, _ => null, []),
        ]);
    }

    [Theory]
    [MemberData(nameof(Variables))]
    public void Validation_errors_contain_no_secret(string variable)
    {
        foreach (var invalid in (string[])["geheim", $"{Secret} ", $"geheim://{Secret}"])
        {
            var problems = SettingsReader.Read([], name => name == variable ? invalid : null, _ => null).Problems;
            Assert.DoesNotContain(problems, line => line.Contains("geheim", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData(Secret)]
    [InlineData($"--admin-token {Secret}")]
    [InlineData($"--admin-token -{Secret}")]
    [InlineData($"--admin-token={Secret}")]
    [InlineData($"--admin-token:{Secret}")]
    [InlineData($"-p{Secret}")]
    [InlineData($"--store {Secret}")]
    [InlineData($"--port {Secret}/a+b==")]
    [InlineData($"--store kubernetes --kubeconfig {Secret}")]
    [InlineData($"--store kubernetes --kubeconfig users:\n-user:\ntoken:{Secret}")]
    [InlineData($"--store --password={Secret}")]
    [InlineData($"--store postgres postgres://u:{Secret}@h/db")]
    [InlineData($"--store postgres://u:{Secret}@h/db")]
    [InlineData($"--store h:6379,password={Secret}")]
    [InlineData($"--lock-name Host=h;Password={Secret}")]
    [InlineData($"--port http://u:{Secret}@h")]
    [InlineData($"--store quorum --peers a=http://u:{Secret}@h:1")]
    public void A_secret_in_the_wrong_place_on_the_command_line_is_refused_and_not_printed(string flags)
    {
        var worker = SettingsReader.Read(flags.Split(' '), _ => null, _ => null).Problems;

        Assert.NotEmpty(worker);
        Assert.DoesNotContain(worker, line => line.Contains("geheim", StringComparison.Ordinal));
    }

    /// <summary>
    /// Walks all reachable objects of this solution's types and checks the result of <c>ToString</c> on each.
    /// </summary>
    private static void AssertNoSecretInToString(IEnumerable<object> roots)
    {
        var (visited, pending) = (new HashSet<object>(ReferenceEqualityComparer.Instance), new Stack<object>(roots));
        var holders = new List<string>();
        while (pending.TryPop(out var next))
        {
            if (!visited.Add(next))
                continue;
            Assert.DoesNotContain("geheim", next.ToString()!, StringComparison.Ordinal);
            var children = next is IEnumerable items
                ? [.. items.Cast<object?>()]
                : FieldsOf(next.GetType()).Select(field => field.GetValue(next)).ToList();
            if (children.OfType<string>().Any(text => text.Contains("geheim", StringComparison.Ordinal)))
                holders.Add(next.GetType().Name);
            foreach (var item in children.Where(ShouldVisit))
                pending.Push(item!);
        }

        // If no visited settings object held a secret, the ToString checks proved nothing.
        Assert.NotEmpty(holders);
    }

    private static bool ShouldVisit(object? item) => item is IEnumerable and not string
        || (item is not null and not Enum
            && (item.GetType().Name.StartsWith(nameof(KeyValuePair), StringComparison.Ordinal)
                || item.GetType().Namespace?.StartsWith("AspireElection", StringComparison.Ordinal) == true));

    private static IEnumerable<FieldInfo> FieldsOf(Type? type)
    {
        for (; type is not null; type = type.BaseType)
        {
            foreach (var field in type.GetFields(
                BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly))
                yield return field;
        }
    }
}
