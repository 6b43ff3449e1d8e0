namespace AspireElection.Tests.AppHost;

/// <summary>Compiles the fragments of the Aspire guide.</summary>
public sealed class GuideFragmentTests
{
    private const string Page = "docs/guides/aspire.md";

    private const string Declarations = """
        global using Aspire.Hosting;
        global using Aspire.Hosting.ApplicationModel;
        global using Aspire.Hosting.Dotnet;
        global using Aspire.Hosting.Testing;
        global using Xunit;

        namespace Projects;

        class AppHost;
        """;

    private const string Variables = """
        static IDistributedApplicationBuilder builder;
        static IResourceBuilder<DotnetProjectResource> worker;
        """;

    [Fact]
    public void Every_fragment_in_the_Aspire_guide_compiles()
    {
        var fragments = CodeBlocks.Read(Page, "cs").ToLookup(_ => Page);

        var errors = ExampleCompiler.CompileFragments(fragments, Declarations, Variables);

        Assert.NotEmpty(fragments);
        Assert.True(errors.Count == 0, string.Join('\n', errors));
    }
}
