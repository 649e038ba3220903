using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ShardedKv.Manual.Tests;

/// <summary>Compiles a program, a part of one, or types, with all that this project references.</summary>
internal static class ExampleCompiler
{
    private static readonly string[] Implicit =
        ["System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Threading", "System.Threading.Tasks"];

    private static readonly MetadataReference[] References =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(path => MetadataReference.CreateFromFile(path))];

    /// <param name="usings">Beside its own: namespaces, and types as <c>static ...</c>.</param>
    public static IEnumerable<string> Errors(string code, IEnumerable<string> usings) => Compile(code, usings)
        .GetDiagnostics()
        .Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error)
        .Select(diagnostic => $"{diagnostic}");

    private static CSharpCompilation Compile(string code, IEnumerable<string> usings)
    {
        var example = CSharpSyntaxTree.ParseText(code);
        var kind = example.GetCompilationUnitRoot().Members.OfType<GlobalStatementSyntax>().Any() ? OutputKind.ConsoleApplication : OutputKind.DynamicallyLinkedLibrary;
        var around = CSharpSyntaxTree.ParseText(string.Concat(Implicit.Concat(usings).Select(name => $"global using {name};\n")));
        var options = new CSharpCompilationOptions(kind, nullableContextOptions: NullableContextOptions.Enable);

        // Under this name, the example in Raft's README sees that project's internal types.
        return CSharpCompilation.Create("ShardedKv.Manual.Examples", [example, around], References, options);
    }
}
