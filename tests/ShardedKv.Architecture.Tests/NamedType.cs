using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ShardedKv.Architecture.Tests;

/// <summary>A source file of a project names a type, wherever that is declared.</summary>
/// <param name="Folder">Directly below the project's; "" for a file beside them.</param>
internal sealed record NamedType(string Folder, string Source, INamedTypeSymbol Type)
{
    /// <summary>The folders that each hold one feature, under the same name in every project.</summary>
    public static readonly string[] Features =
    [
        "AkkaAdapter", "Backups", "Balancing", "Batches", "Certificates", "Collections", "Cuts", "Deployments",
        "Entities", "Expiry", "Failover", "Locks", "RangeDeletes", "Recoveries", "Scans", "Transactions", "Watches",
    ];

    /// <param name="isWanted">Gets a folder and a name that occurs in it. Only the names that it accepts are analyzed,
    /// because analyzing all of them is slow.</param>
    public static IEnumerable<NamedType> Of(
        string project, IEnumerable<SemanticModel> models, Func<string, string, bool> isWanted) =>
        from model in models
        let file = model.SyntaxTree.FilePath
        let folder = FolderOf(RootOf(project), file)
        from type in model.SyntaxTree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
            .Where(name => isWanted(folder, name.Identifier.Text))
            .Select(name => model.GetSymbolInfo(name).Symbol)
            .OfType<INamedTypeSymbol>()
            .Distinct<INamedTypeSymbol>(SymbolEqualityComparer.Default)
        select new NamedType(folder, Path.GetFileName(file), type);

    /// <summary>One for each hand-written source file of the project.</summary>
    public static IEnumerable<SemanticModel> ModelsOf(string project)
    {
        var root = RootOf(project);
        var sources = SourcesBelow(root).Where(file => FolderOf(root, file) is not ("bin" or "obj")).Select(Parse).ToArray();

        // What the build made of .proto files, and the implicit usings.
        var generated = SourcesBelow(Path.Combine(root, "obj", Configuration)).Select(Parse);

        // Under the project's own name it sees the internals that others show it.
        var compilation = CSharpCompilation.Create(
            project == "ShardedKv.Cli" ? "skv" : project, [.. sources, .. generated], References(project), new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, allowUnsafe: true));

        return sources.Select(source => compilation.GetSemanticModel(source));
    }

    public static string RootOf(string project) => Path.Combine(Repository.Root, "src", project);

    /// <summary>A feature's files count as part of the folder that their subfolder is named after.</summary>
    public static string FolderOf(string root, string file) =>
        Path.GetRelativePath(root, file).Split(Path.DirectorySeparatorChar) switch
        {
            [var feature, var layer, _] when Features.Contains(feature) => layer,
            [var folder, _, ..] => folder,
            _ => "",
        };

    /// <summary>Of the build that this test is from: Debug or Release.</summary>
    private static string Configuration => new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    private static IEnumerable<string> SourcesBelow(string folder) => Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories);

    private static SyntaxTree Parse(string file) => CSharpSyntaxTree.ParseText(File.ReadAllText(file), path: file);

    private static IEnumerable<MetadataReference> References(string project) =>
        ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
        .Where(file => Path.GetFileNameWithoutExtension(file) != (project == "ShardedKv.Cli" ? "skv" : project))
        .Select(file => MetadataReference.CreateFromFile(file));
}
