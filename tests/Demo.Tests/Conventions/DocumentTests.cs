using System.ComponentModel;
using System.Reflection;
using System.Text.RegularExpressions;
using AspireElection.DemoPlumbing;
using AspireElection.Jobs;

namespace AspireElection.Tests.Conventions;

/// <summary>
/// Checks that the Markdown pages have valid links, and document every setting and option.
/// </summary>
public sealed partial class DocumentTests
{
    public static TheoryData<string> Pages =>
    [
        "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "benchmarks/README.md", "samples/README.md",
        "tests/README.md", "tests/Fixtures/README.md", .. Manual.Pages,
    ];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_relative_link_in_the_docs_points_to_an_existing_file_and_heading(string page)
    {
        var file = Path.Combine(SourceFolder.Root, page);
        Assert.All(
            Link()
                .Matches(File.ReadAllText(file))
                .Select(m => m.Groups[1].Value)
                .Where(l => !l.StartsWith("http", StringComparison.Ordinal)),
            link =>
            {
                var (path, anchor) = link.Split('#') is [var before, var after] ? (before, after) : (link, "");
                var target = path.Length == 0 ? file : Path.Combine(Path.GetDirectoryName(file)!, path);
                Assert.True(File.Exists(target) || Directory.Exists(target), $"{page} links to {link}");
                if (anchor.Length > 0)
                    Assert.Contains(anchor, File.ReadLines(target).Where(l => l.StartsWith('#')).Select(Anchor));
            });
    }

    [Fact]
    public void Every_page_that_a_package_or_an_alert_names_exists()
    {
        var named = Manual.In("Election").Append("deploy/prometheus/alerts.yml")
            .SelectMany(file => PagePath().Matches(Manual.Read(file))).Select(match => match.Value).ToHashSet();
        Assert.NotEmpty(named);
        Assert.Subset(Manual.Pages.ToHashSet(), named);
    }

    [Fact]
    public void The_index_links_to_every_page()
    {
        var index = Manual.Read("docs/README.md");
        Assert.All(
            Manual.In("docs").Except(["docs/README.md"]),
            page => Assert.Contains($"]({page["docs/".Length..]})", index, StringComparison.Ordinal));
    }

    [Fact]
    public void The_demo_documentation_has_a_table_row_for_every_worker_setting()
    {
        var lines = Manual.Read("docs/reference/demo.md").Split('\n');
        Assert.All(Setting.OfWorker, setting => Assert.Contains(
            lines,
            l =>
                l.StartsWith(
                    setting.Flag is null
                        ? $"|  | `{setting.Variable}` |"
                        : $"| `{setting.Flag}` | `{setting.Variable}` |",
                    StringComparison.Ordinal)));
    }

    [Fact]
    public void The_demo_documentation_names_every_setting_of_the_election_page()
    {
        var settings = Manual.Read("docs/reference/demo.md");
        var page = Section(settings, "The election page");
        Assert.All(
            Setting.OfPage.SelectMany(each => new[] { each.Flag, each.Variable })
                .OfType<string>(),
            name => Assert.Contains($"`{name}`", page, StringComparison.Ordinal));
    }

    [Fact]
    public void The_manual_has_a_table_row_for_every_visible_settable_option()
    {
        var manual = string.Join('\n', Manual.Pages.Select(Manual.Read));
        var types = LibraryAssemblies.All.SelectMany(assembly => assembly.GetExportedTypes())
            .Where(type => type.Name.EndsWith("Options", StringComparison.Ordinal) && IsVisible(type))
            .Concat([typeof(ElectionCallbacks), typeof(JobRetry)])
            .ToList();
        Assert.Contains(typeof(ElectionOptions), types);
        Assert.All(types, type =>
        {
            // An immutable form, such as EtcdOptions, shares the section of EtcdStoreOptions.
            var mutableName = type.Name.Replace("Options", "StoreOptions", StringComparison.Ordinal);
            var section = Section(manual, types.Any(t => t.Name == mutableName) ? mutableName : type.Name);
            Assert.All(
                type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
                    .Where(property => property.SetMethod is { IsPublic: true } && IsVisible(property)),
                property => Assert.Contains($"\n| `{property.Name}` |", section, StringComparison.Ordinal));
        });

        static bool IsVisible(MemberInfo member) =>
            member.GetCustomAttribute<EditorBrowsableAttribute>()?.State != EditorBrowsableState.Never;
    }

    /// <summary>Returns the Markdown from a heading, which must occur once, to the next heading of any level.</summary>
    private static string Section(string markdown, string heading)
    {
        var sections = markdown.Split("\n#")
            .Where(section => section.TrimStart('#').StartsWith($" {heading}\n", StringComparison.Ordinal))
            .ToList();
        Assert.True(sections.Count == 1, $"Expected one section '{heading}', but found {sections.Count}.");
        return sections[0];
    }

    /// <summary>Returns the anchor that GitHub generates for a heading.</summary>
    private static string Anchor(string heading) =>
        NonAnchorCharacter().Replace(heading.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-');

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"docs/[\w/-]+\.md")]
    private static partial Regex PagePath();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NonAnchorCharacter();
}
