using AspireElection.Tests.Mutants;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace AspireElection.Tests.Conventions;

/// <summary>Resolves each name in Core with the compiler, because its namespaces do not follow its folders.</summary>
[Collection(ExclusiveMachine.Name)]
public sealed class LayerTests
{
    /// <summary>The folders of Core, from the bottom up.</summary>
    private static readonly string[] s_layers =
    [
        "Timing", "Stores", "Candidates", "Jobs/Model", "Jobs/Execution", "Migrations", "Partitions",
        "Coordination", "Hosting", "Testing",
    ];

    private static readonly string[] s_exceptions =
    [
        // JobState.ReadAllAsync includes the migrations.
        "JobState.cs uses Coordination",
    ];

    private static readonly string s_core = Path.Combine(SourceFolder.Root, "Election", "Core");

    [Fact]
    public void Each_folder_of_Core_uses_only_the_folders_below_it()
    {
        var core = LibraryCompiler.Core;
        var layers = core.SyntaxTrees.Where(file => file.FilePath.StartsWith(s_core, StringComparison.Ordinal))
            .ToDictionary(file => file, file => Array.IndexOf(s_layers, FolderOf(file)));
        var upward =
            from file in layers.Keys.AsParallel()
            let model = core.GetSemanticModel(file)
            from name in file.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
            let symbol = model.GetSymbolInfo(name).Symbol
            where symbol is not (null or INamespaceSymbol)
            from declaration in symbol.DeclaringSyntaxReferences
            where layers.GetValueOrDefault(declaration.SyntaxTree) > layers[file]
            select $"{Path.GetFileName(file.FilePath)} uses {FolderOf(declaration.SyntaxTree)}";

        Assert.Equal(s_layers.Order(), layers.Keys.Select(FolderOf).Distinct().Order());
        var found = upward.ToHashSet();
        Assert.Empty(found.Except(s_exceptions));
        Assert.Empty(s_exceptions.Except(found));
    }

    private static string FolderOf(SyntaxTree file)
    {
        var path = Path.GetRelativePath(s_core, file.FilePath).Split(Path.DirectorySeparatorChar);
        return path[0] == "Jobs" ? $"Jobs/{path[1]}" : path[0];
    }
}
