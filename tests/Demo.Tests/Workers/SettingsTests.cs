using AspireElection.Workers.Settings;
using static AspireElection.Tests.Workers.TestSettings;

namespace AspireElection.Tests.Workers;

/// <summary>Tests how the worker parses its settings.</summary>
public sealed class SettingsTests
{
    [Theory]
    [InlineData("", "", "file")]
    [InlineData("ConnectionStrings__redis", "localhost:6379", "redis")]
    [InlineData("ConnectionStrings__postgres", "Host=localhost;Username=u", "postgres")]
    [InlineData("DATABASE_URL", "postgres://u@localhost/db", "postgres")]
    public void A_single_connection_string_selects_its_store(string variable, string value, string store) =>
        Assert.Equal(store, Read("", (variable, value)).Settings!.Store.Kind);

    [Fact]
    public void An_admin_token_may_contain_inner_spaces() =>
        Assert.Equal("0123456789 abcdef", Read("", ("ELECTION_ADMIN_TOKEN", "0123456789 abcdef")).Settings!.AdminToken);

    [Fact]
    public void Flags_override_environment_variables_which_override_appsettings()
    {
        Assert.Equal(3, Priority("--priority 3", "2", "1"));
        Assert.Equal(2, Priority("", "2", "1"));
        Assert.Equal(1, Priority("", "", "1"));
        Assert.Equal(0, Priority("", "", null));

        static int Priority(string flags, string variable, string? appSetting) => SettingsReader.Read(
            flags.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            name => name == "NODE_PRIORITY" ? variable : null,
            key => key == "NODE_PRIORITY" ? appSetting : null).Settings!.Election.Priority;
    }

    [Fact]
    public void A_negative_number_is_parsed_as_a_value_and_not_as_a_flag() =>
        Assert.Equal(-5, Read("--priority -5").Settings!.Election.Priority);

    [Theory]
    [InlineData("500ms", 500)]
    [InlineData("15s", 15_000)]
    [InlineData("1.5s", 1_500)]
    [InlineData("1m", 60_000)]
    [InlineData("01:02:03", 3_723_000)]
    [InlineData("24:00:00", 86_400_000)]
    [InlineData("1440m", 86_400_000)]
    public void Durations_are_parsed_in_all_supported_formats(string text, int milliseconds) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(milliseconds), Read($"--lease-duration {text}").Settings!.Election.LeaseDuration);

    [Fact]
    public void Help_lists_every_setting()
    {
        Assert.True(Read("--help --nope").Help);
        var help = SettingsTable.CommandLine.Help;
        Assert.All(SettingsTable.All, setting => Assert.Contains(
            setting.Flag is null ? setting.Variable : $"{setting.Flag} <{setting.Variable}>",
            help,
            StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--lock-dir @locks", "@locks")]
    [InlineData("--lock-dir /h", "h")]
    [InlineData("--lock-dir=--locks", "--locks")]
    [InlineData("--lock-dir=a=b", "a=b")]
    public void A_value_is_taken_literally(string flags, string folder) =>
        Assert.Equal(folder, Path.GetFileName(Read(flags).Settings!.Store.Folder));
}
