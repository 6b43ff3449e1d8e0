using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.Loader;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// Recompiles a library project in memory with a mutant applied. It uses the compiler command line of the current
/// build, so the sources, references, generated code and embedded scripts are otherwise identical.
/// </summary>
internal sealed class LibraryCompiler
{
    private const string ResourceOption = "/resource:";

    private static readonly string s_library = Path.Combine(SourceFolder.Root, "Election");
    private static readonly ConcurrentDictionary<string, Lazy<LibraryCompiler>> s_projects = new();

    private readonly CSharpCommandLineArguments _arguments;
    private readonly Dictionary<string, SyntaxTree> _sources;
    private readonly List<(string File, string Name)> _resources = [];
    private readonly CSharpCompilation _original;

    private LibraryCompiler(string project)
    {
        var lines = File.ReadAllLines(CommandLineFile(project));
        _arguments = CSharpCommandLineParser.Default.Parse(lines, Path.Combine(s_library, project), null);
        foreach (var line in lines.Where(l => l.StartsWith(ResourceOption, StringComparison.Ordinal)))
        {
            var parts = line[ResourceOption.Length..].Split(',');
            _resources.Add((RelativePath(Path.Combine(s_library, project, parts[0])), parts[1]));
        }

        _sources = _arguments.SourceFiles.ToDictionary(
            f => RelativePath(f.Path), f => Parse(f.Path, File.ReadAllText(f.Path)));
        var compilation = CSharpCompilation.Create(
            Path.GetFileNameWithoutExtension(_arguments.OutputFileName),
            _sources.Values,
            _arguments.MetadataReferences.Select(r => MetadataReference.CreateFromFile(r.Reference, r.Properties)),
            // Suppress warnings, because a mutant may leave code unused or unreachable.
            _arguments.CompilationOptions.WithGeneralDiagnosticOption(ReportDiagnostic.Suppress));
        CSharpGeneratorDriver.Create(LoadGenerators(), parseOptions: _arguments.ParseOptions)
            .RunGeneratorsAndUpdateCompilation(compilation, out var generated, out _);
        _original = (CSharpCompilation)generated;
    }

    /// <summary>The unchanged compilation of the project Core.</summary>
    public static CSharpCompilation Core => For("Core")._original;

    /// <summary>Returns an error message for each mutant that no longer matches the source. Reads only text.</summary>
    public static IEnumerable<string> FindStale(IEnumerable<Mutant> mutants) =>
        mutants.Select(FindStaleEdit).OfType<string>();

    /// <summary>Compiles the mutated assembly and returns its name and image.</summary>
    public static (string Name, byte[] Assembly) Compile(Mutant mutant) =>
        (For(mutant)._original.AssemblyName!, For(mutant).CompileWith(mutant));

    /// <summary>Returns the compiler for the project that the mutant edits.</summary>
    private static LibraryCompiler For(Mutant mutant) =>
        For(mutant.Edits is [var edit, ..] ? edit.File.Split('/')[0] : "Core");

    private static LibraryCompiler For(string project) =>
        s_projects.GetOrAdd(project, _ => new(() => new LibraryCompiler(project))).Value;

    private byte[] CompileWith(Mutant mutant)
    {
        var mutated = _original;
        var scripts = new Dictionary<string, string>();
        foreach (var edit in mutant.Edits)
        {
            if (_sources.TryGetValue(edit.File, out var before))
            {
                var tree = mutated.SyntaxTrees.First(t => t.FilePath == before.FilePath);
                mutated =
                    mutated.ReplaceSyntaxTree(tree, Parse(tree.FilePath, edit.ApplyTo(tree.ToString(), mutant.Name)));
            }
            else if (_resources.Any(r => r.File == edit.File))
            {
                scripts[edit.File] =
                    edit.ApplyTo(scripts.GetValueOrDefault(edit.File) ?? ReadSource(edit.File), mutant.Name);
            }
            else
            {
                throw new InvalidOperationException(
                    $"The mutant '{mutant.Name}' is stale: Election/{edit.File} is not part of the project.");
            }
        }

        var resources = _resources.Select(r => new ResourceDescription(
            r.Name,
            () => new MemoryStream(Encoding.UTF8.GetBytes(scripts.GetValueOrDefault(r.File) ?? ReadSource(r.File))),
            isPublic: true));
        using var assembly = new MemoryStream();
        var result = mutated.Emit(assembly, manifestResources: resources);
        if (!result.Success)
        {
            var errors = result.Diagnostics.Where(d => d.Severity == DiagnosticSeverity.Error);
            throw new InvalidOperationException(
                $"The mutant '{mutant.Name}' does not compile:\n{string.Join('\n', errors)}");
        }

        return assembly.ToArray();
    }

    private static string? FindStaleEdit(Mutant mutant)
    {
        try
        {
            foreach (var edit in mutant.Edits)
                edit.ApplyTo(ReadSource(edit.File), mutant.Name);
            return null;
        }
        catch (Exception exception) when (exception is InvalidOperationException or IOException)
        {
            return exception.Message;
        }
    }

    private SyntaxTree Parse(string path, string text) =>
        CSharpSyntaxTree.ParseText(SourceText.From(text, Encoding.UTF8), _arguments.ParseOptions, path);

    private static string RelativePath(string path) => Path.GetRelativePath(s_library, path).Replace('\\', '/');

    private static string ReadSource(string file) => File.ReadAllText(Path.Combine(s_library, file));

    private ImmutableArray<ISourceGenerator> LoadGenerators()
    {
        var loader = new AnalyzerLoader();
        return
        [
            .. _arguments.AnalyzerReferences
                .SelectMany(a => new AnalyzerFileReference(a.FilePath, loader).GetGenerators(LanguageNames.CSharp)),
        ];
    }

    /// <summary>
    /// Returns the path of the compiler response file that Election/Directory.Build.targets writes to the project's
    /// intermediate folder.
    /// </summary>
    private static string CommandLineFile(string project)
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));
        var file = Path.Combine(output.Parent!.Parent!.Parent!.FullName, "obj", project, output.Name, "compiler.rsp");
        return File.Exists(file)
            ? file
            : throw new InvalidOperationException(
                $"{file} is missing. Rebuild the library with --no-incremental to create it.");
    }

    /// <summary>
    /// Loads each folder into a separate context, because projects use different versions of the logging generator:
    /// that of its package, or that of ASP.NET Core.
    /// </summary>
    private sealed class AnalyzerLoader : IAnalyzerAssemblyLoader
    {
        private static readonly ConcurrentDictionary<string, AssemblyLoadContext> s_folders = new();

        public void AddDependencyLocation(string fullPath)
        {
            // A source generator's dependencies are in its own folder.
        }

        public Assembly LoadFromPath(string fullPath) =>
            s_folders.GetOrAdd(Path.GetDirectoryName(fullPath)!, CreateContext).LoadFromAssemblyPath(fullPath);

        private static AssemblyLoadContext CreateContext(string folder)
        {
            var context = new AssemblyLoadContext(folder);
            context.Resolving += (_, name) =>
                Path.Combine(folder, $"{name.Name}.dll") is var file && File.Exists(file)
                    ? context.LoadFromAssemblyPath(file)
                    : null;
            return context;
        }
    }
}
