using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// Compiles a project of the library again, in memory, by the command line of the build that these tests belong to:
/// same compiler, sources, references, generated code and embedded scripts. Only the mistake is different.
/// </summary>
internal sealed class LibraryCompiler
{
    private const string Resource = "/resource:";

    private static readonly string s_library = Path.Combine(SourceFolder.Root, "Election");
    private static readonly ConcurrentDictionary<string, Lazy<LibraryCompiler>> s_projects = new();

    private readonly CSharpCommandLineArguments _arguments;
    private readonly Dictionary<string, SyntaxTree> _sources;
    private readonly List<(string File, string Name)> _resources = [];
    private readonly CSharpCompilation _right;

    private LibraryCompiler(string project)
    {
        var lines = File.ReadAllLines(CommandLineFile(project));
        _arguments = CSharpCommandLineParser.Default.Parse(lines, Path.Combine(s_library, project), null);
        foreach (var line in lines.Where(l => l.StartsWith(Resource, StringComparison.Ordinal)))
        {
            var parts = line[Resource.Length..].Split(',');
            _resources.Add((NameOf(Path.Combine(s_library, project, parts[0])), parts[1]));
        }

        _sources =
            _arguments.SourceFiles.ToDictionary(f => NameOf(f.Path), f => Parse(f.Path, File.ReadAllText(f.Path)));
        var compilation = CSharpCompilation.Create(
            Path.GetFileNameWithoutExtension(_arguments.OutputFileName),
            _sources.Values,
            _arguments.MetadataReferences.Select(r => MetadataReference.CreateFromFile(r.Reference, r.Properties)),
            // Errors are errors; a warning about code that a mistake left without use is not.
            _arguments.CompilationOptions.WithGeneralDiagnosticOption(ReportDiagnostic.Suppress));
        CSharpGeneratorDriver.Create(Generators(), parseOptions: _arguments.ParseOptions)
            .RunGeneratorsAndUpdateCompilation(compilation, out var generated, out _);
        _right = (CSharpCompilation)generated;
    }

    /// <summary>
    /// Which mistakes have lost their place in the sources, all at once and before anything is compiled.
    /// </summary>
    public static IEnumerable<string> Misplaced(IEnumerable<Mistake> mistakes) =>
        mistakes.Select(m => Of(m).WhyMisplaced(m)).OfType<string>();

    /// <summary>The assembly that has the mistake in it, and its name.</summary>
    public static (string Name, byte[] Assembly) Compile(Mistake mistake) =>
        (Of(mistake)._right.AssemblyName!, Of(mistake).CompileWith(mistake));

    /// <summary>That of the folder in which the mistake is.</summary>
    private static LibraryCompiler Of(Mistake mistake) =>
        s_projects.GetOrAdd(mistake.Edits is [var edit, ..] ? edit.File.Split('/')[0] : "Core", project =>
            new(() => new LibraryCompiler(project))).Value;

    private byte[] CompileWith(Mistake mistake)
    {
        var wrong = _right;
        var scripts = new Dictionary<string, string>();
        foreach (var edit in mistake.Edits)
        {
            if (_sources.TryGetValue(edit.File, out var before))
            {
                var tree = wrong.SyntaxTrees.First(t => t.FilePath == before.FilePath);
                wrong =
                    wrong.ReplaceSyntaxTree(tree, Parse(tree.FilePath, edit.ApplyTo(tree.ToString(), mistake.Name)));
            }
            else if (_resources.Any(r => r.File == edit.File))
            {
                scripts[edit.File] =
                    edit.ApplyTo(scripts.GetValueOrDefault(edit.File) ?? ReadScript(edit.File), mistake.Name);
            }
            else
            {
                throw new InvalidOperationException(
                    $"The mistake '{mistake.Name}' no longer applies: there is no Election/{edit.File}.");
            }
        }

        var resources = _resources.Select(r => new ResourceDescription(
            r.Name,
            () => new MemoryStream(Encoding.UTF8.GetBytes(scripts.GetValueOrDefault(r.File) ?? ReadScript(r.File))),
            isPublic: true));
        using var assembly = new MemoryStream();
        var result = wrong.Emit(assembly, manifestResources: resources);
        if (!result.Success)
        {
            var errors = result.Diagnostics.Where(d => d.Severity == DiagnosticSeverity.Error);
            throw new InvalidOperationException(
                $"The mistake '{mistake.Name}' does not compile:\n{string.Join('\n', errors)}");
        }

        return assembly.ToArray();
    }

    private string? WhyMisplaced(Mistake mistake)
    {
        try
        {
            foreach (var edit in mistake.Edits)
                edit.ApplyTo(
                    _sources.TryGetValue(edit.File, out var source) ? source.ToString() : ReadScript(edit.File),
                    mistake.Name);
            return null;
        }
        catch (Exception exception) when (exception is InvalidOperationException or IOException)
        {
            return exception.Message;
        }
    }

    private SyntaxTree Parse(string path, string text) =>
        CSharpSyntaxTree.ParseText(SourceText.From(text, Encoding.UTF8), _arguments.ParseOptions, path);

    private static string NameOf(string path) => Path.GetRelativePath(s_library, path).Replace('\\', '/');

    private static string ReadScript(string file) => File.ReadAllText(Path.Combine(s_library, file));

    private ImmutableArray<ISourceGenerator> Generators()
    {
        var loading = new FromFile();
        return
        [
            .. _arguments.AnalyzerReferences
                .SelectMany(a => new AnalyzerFileReference(a.FilePath, loading).GetGenerators(LanguageNames.CSharp)),
        ];
    }

    /// <summary>
    /// The build leaves it beside the project's other intermediate files: see Election/Directory.Build.targets.
    /// </summary>
    private static string CommandLineFile(string project)
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));
        var file = Path.Combine(output.Parent!.Parent!.Parent!.FullName, "obj", project, output.Name, "compiler.rsp");
        return File.Exists(file)
            ? file
            : throw new InvalidOperationException(
                $"{file} is missing, which a build of the library leaves behind: build anew with --no-incremental.");
    }

    private sealed class FromFile : IAnalyzerAssemblyLoader
    {
        public void AddDependencyLocation(string fullPath)
        {
            // Generators lie beside what they need.
        }

        public Assembly LoadFromPath(string fullPath) => Assembly.LoadFrom(fullPath);
    }
}
