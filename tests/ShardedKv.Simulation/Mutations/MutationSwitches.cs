using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace ShardedKv.Simulation.Mutations;

/// <summary>
/// Puts many bugs into one source file, each behind a switch, because a build takes longer than the search for most
/// bugs. A method gets a copy of its body for each of its bugs, and an environment variable says which copy runs.
/// </summary>
internal static class MutationSwitches
{
    /// <summary>The environment variable that names the bug to turn on.</summary>
    public const string Variable = "SKV_PLANTED_BUG";

    private const string SwitchClass =
        $$"""

        file static class PlantedBug
        {
            public static readonly string? Name = System.Environment.GetEnvironmentVariable("{{Variable}}");
        }

        """;

    /// <returns>The new source, and the bugs that it has. It lacks those that change more than the body of one method
    /// or property, such as the value of a constant.</returns>
    /// <exception cref="FormatException">The text of a bug is not in the source, or more than once.</exception>
    public static (string Source, IReadOnlyList<Mutation> Switched) Insert(string source, IEnumerable<Mutation> bugs)
    {
        source = source.ReplaceLineEndings("\n");
        var bodies = BodiesOf(source);
        var changes = (
            from bug in bugs
            let mutated = bug.Apply(source)
            from body in bodies
            where mutated.AsSpan().StartsWith(source.AsSpan(0, body.SpanStart))
                && mutated.AsSpan().EndsWith(source.AsSpan(body.Span.End))
            from changed in BodiesOf(mutated)
            where changed.SpanStart == body.SpanStart
                && mutated.Length - changed.Span.End == source.Length - body.Span.End
            select (Bug: bug, Body: body, Changed: changed)).ToList();

        var edits = changes.GroupBy(change => change.Body).OrderBy(group => group.Key.SpanStart).Select(group =>
        {
            var branches = group.Select(change =>
                $"if (PlantedBug.Name == \"{change.Bug.Name}\") {AsBlock(change.Changed)} else ");
            return Replace(group.Key, $"{{ {string.Concat(branches)}{AsBlock(group.Key)} }}");
        });
        return (SourceText.From(source).WithChanges(edits) + SwitchClass, [.. changes.Select(change => change.Bug)]);
    }

    /// <returns>The blocks and the "=> …" clauses of members. Those of lambdas and local functions are part of them.
    /// </returns>
    private static SyntaxNode[] BodiesOf(string source) =>
    [
        .. CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes().Where(node =>
            node is BlockSyntax or ArrowExpressionClauseSyntax
            && node.Parent is BaseMethodDeclarationSyntax or BasePropertyDeclarationSyntax
                or AccessorDeclarationSyntax),
    ];

    private static string AsBlock(SyntaxNode body) => body switch
    {
        ArrowExpressionClauseSyntax { Expression: not ThrowExpressionSyntax } arrow when ReturnsValue(body.Parent) =>
            $"{{ return {arrow.Expression}; }}",
        ArrowExpressionClauseSyntax arrow => $"{{ {arrow.Expression}; }}",
        _ => body.ToString(),
    };

    private static bool ReturnsValue(SyntaxNode? member) => member switch
    {
        MethodDeclarationSyntax method when method.Modifiers.Any(SyntaxKind.AsyncKeyword) =>
            method.ReturnType is GenericNameSyntax,
        MethodDeclarationSyntax method => method.ReturnType.ToString() != "void",
        AccessorDeclarationSyntax accessor => accessor.IsKind(SyntaxKind.GetAccessorDeclaration),
        _ => member is not ConstructorDeclarationSyntax,
    };

    /// <summary>A block that takes the place of a "=> …" clause also replaces the semicolon after it.</summary>
    private static TextChange Replace(SyntaxNode body, string block) => new(
        TextSpan.FromBounds(body.SpanStart, body.Parent!.Span.End),
        body.Parent is BasePropertyDeclarationSyntax ? $"{{ get {block} }}" : block);
}
