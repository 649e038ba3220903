using Microsoft.CodeAnalysis;

namespace ShardedKv.Architecture.Tests;

/// <summary>A file names a type that is declared in another folder of its project. Folders are those directly below the project's; a file beside them has the folder "".</summary>
internal sealed record FolderUse(string From, string To, string Source, string Type)
{
    /// <param name="isWanted">Gets the folder that names a type, and the folder that declares it.</param>
    public static IEnumerable<FolderUse> Of(string project, Func<string, string, bool> isWanted)
    {
        var models = NamedType.ModelsOf(project).ToList();
        var types = models[0].Compilation.GetSymbolsWithName(_ => true, SymbolFilter.Type).ToLookup(type => type.Name);
        return from named in NamedType.Of(project, models, MayBeWanted)
               from home in WantedHomes(named.Folder, named.Type)
               select new FolderUse(named.Folder, home, named.Source, named.Type.Name);

        bool MayBeWanted(string folder, string name) => types[name].Any(type => WantedHomes(folder, type).Any());

        IEnumerable<string> WantedHomes(string folder, ISymbol type) => type.DeclaringSyntaxReferences
            .Select(declaration => NamedType.FolderOf(NamedType.RootOf(project), declaration.SyntaxTree.FilePath))
            .Where(home => home != "obj" && home != folder && isWanted(folder, home));
    }
}
