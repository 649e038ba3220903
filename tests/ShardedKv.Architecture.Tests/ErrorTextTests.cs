using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ShardedKv.Architecture.Tests;

/// <summary>Code decides by a typed cause and not by the text of an error, so that a message can be reworded without a
/// change of behaviour. Where only text arrives, one decoder turns it into a cause and says why it has to.</summary>
/// <remarks>A text counts as an error's if it is named like one, or if it is compared with a phrase. Comparing two
/// variables is allowed, because that is how a repeated line is kept out of the log.</remarks>
public sealed partial class ErrorTextTests
{
    private static readonly string[] Decoders =
    [
        // Released nodes send or store only text.
        "LastingRefusal.cs", "UnavailableReplies.cs", "WithdrawnStore.cs", "YieldReason.cs",

        // RocksDB, the operating system's loader and the AWS SDK give only text.
        "RocksFailures.cs", "RocksLibrary.cs", "S3Failures.cs",
    ];

    /// <summary>These capitalize a sentence, read a file's title, and read what a member uses the store for.</summary>
    private static readonly string[] OtherReaders = ["ControllerProblems.cs", "FormatFile.cs", "StoreRules.cs"];

    private static readonly HashSet<string> Searches =
        ["Contains", "StartsWith", "EndsWith", "IndexOf", "LastIndexOf", "Equals", "IsMatch", "Match"];

    [Fact, Trait("Category", "Long")]
    public void Only_decoders_look_into_the_text_of_an_error()
    {
        var readings = Readings([.. Repository.Projects.Keys.SelectMany(NamedType.ModelsOf)])
            .ToLookup(node => Path.GetFileName(node.SyntaxTree.FilePath));

        string[] allowed = [.. Decoders, .. OtherReaders];
        var others = readings.Where(file => !allowed.Contains(file.Key)).Select(file => $"{file.Key}: {file.First()}")
            .Concat(allowed.Where(file => !readings.Contains(file)).Select(file => $"{file} needs no exception"))
            .ToList();
        Assert.True(others.Count == 0, string.Join('\n', others));
    }

    [Theory]
    [InlineData("e.Message.Contains(text)", true)]
    [InlineData("reason?.StartsWith(text) == true", true)]
    [InlineData("text.EndsWith(\"is full\")", true)]
    [InlineData("reason == Full", true)]
    [InlineData("reason is Full", true)]
    [InlineData("reason is \"a\" or null", true)]
    [InlineData("e is { Message: Full }", true)]
    [InlineData("reason switch { \"a\" => true, _ => false }", true)]
    [InlineData("reason == text", false)]
    [InlineData("reason is null or \"\"", false)]
    [InlineData("text == Full", false)]
    public void A_decision_by_text_is_recognized(string condition, bool isByText)
    {
        var tree = CSharpSyntaxTree.ParseText(
            "class C { const string Full = \"full\"; "
            + $"bool M(System.Exception e, string reason, string text) => {condition}; }}");
        var library = MetadataReference.CreateFromFile(typeof(object).Assembly.Location);

        var readings = Readings([CSharpCompilation.Create("C", [tree], [library]).GetSemanticModel(tree)]);

        Assert.Equal(isByText, readings.Any());
    }

    [Fact]
    public void No_script_of_the_console_looks_into_the_text_of_an_error()
    {
        var scripts = Directory.GetFiles(Path.Combine(NamedType.RootOf("ShardedKv.Node"), "Console"), "*.js");

        var readers = scripts.Where(script => ScriptReading().IsMatch(File.ReadAllText(script)));

        Assert.Empty(readers);
    }

    private static IEnumerable<SyntaxNode> Readings(List<SemanticModel> models)
    {
        // Only code that may name a constant text or an error is analyzed, because analyzing all of it is slow.
        var constants = models.SelectMany(model => model.SyntaxTree.GetRoot().DescendantNodes())
            .OfType<VariableDeclarationSyntax>()
            .Where(declaration => declaration.Type is PredefinedTypeSyntax { Keyword.Text: "string" }
                && declaration.Parent!.ChildTokens().Any(token => token.IsKind(SyntaxKind.ConstKeyword)))
            .SelectMany(declaration => declaration.Variables.Select(variable => variable.Identifier.Text))
            .ToHashSet();
        return from model in models
               from node in model.SyntaxTree.GetRoot().DescendantNodes()
               let operands = OperandsOf(node)
               where operands.Length > 0
               let texts = operands.Select(operand => ConstantOf(operand, model)).OfType<string>().ToList()
               where texts.Any(text => Phrase().IsMatch(text))
                   || ((node is InvocationExpressionSyntax || texts.Any(text => text.Length > 0))
                       && operands.Any(operand => NamesError(operand, model)))
               select node;

        string? ConstantOf(ExpressionSyntax operand, SemanticModel model) => operand.GetLastToken() switch
        {
            { Value: string text } last when last.IsKind(SyntaxKind.StringLiteralToken) => text,
            var last when constants.Contains(last.Text) => model.GetConstantValue(operand).Value as string,
            _ => null,
        };
    }

    /// <returns>What the node compares or searches; nothing if it does neither.</returns>
    private static ExpressionSyntax[] OperandsOf(SyntaxNode node) => node switch
    {
        InvocationExpressionSyntax call when Searches.Contains(call.Expression.GetLastToken().Text) =>
        [
            (call.Parent as ConditionalAccessExpressionSyntax)?.Expression ?? call.Expression,
            .. call.ArgumentList.Arguments.Select(argument => argument.Expression),
        ],
        BinaryExpressionSyntax { OperatorToken.Text: "==" or "!=" or "is" } test => [test.Left, test.Right],
        ConstantPatternSyntax pattern => [SubjectOf(pattern), pattern.Expression],
        CaseSwitchLabelSyntax label => [SubjectOf(label), label.Value],
        _ => [],
    };

    private static ExpressionSyntax SubjectOf(SyntaxNode pattern) => pattern.Parent switch
    {
        SubpatternSyntax { ExpressionColon: { } property } => property.Expression,
        IsPatternExpressionSyntax test => test.Expression,
        SwitchExpressionSyntax choice => choice.GoverningExpression,
        SwitchStatementSyntax choice => choice.Expression,
        var outer => SubjectOf(outer!),
    };

    private static bool NamesError(ExpressionSyntax operand, SemanticModel model) =>
        operand.DescendantNodesAndSelf().OfType<IdentifierNameSyntax>().Any(name =>
            ErrorName().IsMatch(name.Identifier.Text)
            && model.GetSymbolInfo(name).Symbol switch
            {
                IPropertySymbol property => property.Type,
                IFieldSymbol field => field.Type,
                IParameterSymbol parameter => parameter.Type,
                ILocalSymbol local => local.Type,
                _ => null,
            } is { SpecialType: SpecialType.System_String });

    [GeneratedRegex(
        "(?i)(reason|message|detail|words|said|why|error|fault|failure|refusal|problem|warning)$(?<!default)")]
    private static partial Regex ErrorName();

    [GeneratedRegex("[a-z] [a-z]")]
    private static partial Regex Phrase();

    [GeneratedRegex(
        @"\b(reason|message|detail|title|fault|warning)(\??\.(includes|startsWith|endsWith|match)\(| [!=]== ['""`])")]
    private static partial Regex ScriptReading();
}
