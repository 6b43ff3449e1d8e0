using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace AspireElection.Tests;

/// <summary>Compiles the manual's examples against the assemblies of the test process.</summary>
internal static class ExampleCompiler
{
    // The implicit usings of the Web SDK.
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.AspNetCore.Hosting;
        global using Microsoft.AspNetCore.Http;
        global using Microsoft.AspNetCore.Routing;
        global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Hosting;
        global using Microsoft.Extensions.Logging;
        """;

    /// <summary>
    /// The assembly references for all compiled examples. They are shared so that the compiler reads the metadata of
    /// several hundred assemblies only once.
    /// </summary>
    private static readonly Lazy<MetadataReference[]> s_references = new(() =>
        [
            .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
                .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
                .Select(path => MetadataReference.CreateFromFile(path)
                .WithAliases(Path.GetFileName(path) == "WebApp.dll" ? new[] { "WebApp" } : [])),
        ]);

    /// <summary>Compiles the files of one program, and returns its errors.</summary>
    public static List<string> Compile(string name, IEnumerable<string> files, Stream output)
    {
        var trees = files.Select(file => CSharpSyntaxTree.ParseText(file));
        var compilation = Create(name, trees, OutputKind.ConsoleApplication);
        return ListErrors(compilation.Emit(output).Diagnostics);
    }

    /// <summary>Compiles fragments in one compilation, and returns their errors.</summary>
    /// <param name="pages">The fragments of each page, in their order.</param>
    /// <param name="declarations">A source file with the usings and types that the fragments take for granted.</param>
    /// <param name="members">The static variables and methods that they take for granted.</param>
    public static List<string> CompileFragments(ILookup<string, string> pages, string declarations, string members)
    {
        List<SyntaxTree> trees = [CSharpSyntaxTree.ParseText(declarations)];
        foreach (var (index, page) in pages.Index())
        {
            var scope = $"Page{index}";
            foreach (var fragment in page)
            {
                // Nested namespaces let a fragment use the types of earlier ones, and declare them again.
                scope += ".Next";
                trees.Add(CSharpSyntaxTree.ParseText(ToSourceFile(fragment, scope, members), path: page.Key));
            }
        }

        return ListErrors(Create("fragments", trees, OutputKind.DynamicallyLinkedLibrary).GetDiagnostics());
    }

    private static string ToSourceFile(string fragment, string scope, string members)
    {
        var unit = SyntaxFactory.ParseCompilationUnit(fragment);
        var statements = unit.Members.OfType<GlobalStatementSyntax>().ToLookup(IsPublicMethod);
        var returnsValue = statements[false].Any(each => each.Statement is ReturnStatementSyntax { Expression: { } });
        return $$"""
            {{Join(unit.Usings)}}
            namespace {{scope}};
            {{Join(unit.Members.Where(member => member is not GlobalStatementSyntax))}}
            static class Fragment
            {
                {{members}}
                {{Join(statements[true])}}
                static async {{(returnsValue ? "Task<object>" : "Task")}} RunAsync()
                {
            {{Join(statements[false])}}
                }
            }
            """;

        static string Join(IEnumerable<SyntaxNode> nodes) => string.Concat(nodes.Select(node => node.ToFullString()));
    }

    /// <summary>The parser reads a method outside a class as a local function, which cannot be public.</summary>
    private static bool IsPublicMethod(GlobalStatementSyntax global) =>
        global.Statement is LocalFunctionStatementSyntax function && function.Modifiers.Any(SyntaxKind.PublicKeyword);

    private static CSharpCompilation Create(string name, IEnumerable<SyntaxTree> trees, OutputKind kind) =>
        CSharpCompilation.Create(
            name,
            trees.Prepend(CSharpSyntaxTree.ParseText(ImplicitUsings)),
            s_references.Value,
            new CSharpCompilationOptions(kind, nullableContextOptions: NullableContextOptions.Enable));

    /// <summary>
    /// Warnings are ignored, because several test assemblies can define types with the same name, which the examples do
    /// not use.
    /// </summary>
    private static List<string> ListErrors(IEnumerable<Diagnostic> diagnostics) =>
        [.. diagnostics.Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error).Select(Describe)];

    /// <summary>Quotes the line, because its number in the compiled file is not that on its page.</summary>
    private static string Describe(Diagnostic error)
    {
        if (error.Location.SourceTree is not { } file)
            return error.ToString();

        var line = file.GetText().Lines.GetLineFromPosition(error.Location.SourceSpan.Start);
        return $"{error}, in: {line.ToString().Trim()}";
    }
}
