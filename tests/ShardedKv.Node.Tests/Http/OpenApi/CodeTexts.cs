using System.Collections.Immutable;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Endpoints;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Tests.Http.OpenApi;

/// <summary>The texts in the node's compiled code. Whatever a request can name is among them, so that nobody has to keep a list of it: a test tries them all.</summary>
internal static partial class CodeTexts
{
    private const BindingFlags Own = BindingFlags.DeclaredOnly | BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
    private const byte LoadText = 0x72;
    private const byte LoadNumber = 0x20;

    private static readonly Assembly Node = typeof(StoreApplication).Assembly;

    public static ImmutableArray<string> All { get; } = Read();

    /// <summary>The node takes these from their declarations in Core.</summary>
    private static IEnumerable<string> Operations => RequestTypes.Operations.Select(type => type.Name);

    /// <summary>Those that could be a parameter, its value, or a part of a path.</summary>
    public static ImmutableArray<string> Names { get; } =
        [.. All.Where(text => Name().IsMatch(text)).Union(Operations)];

    /// <summary>The words in all texts: fields of JSON stand several in one.</summary>
    public static ImmutableArray<string> Words { get; } =
        [.. All.SelectMany(text => Word().Matches(text)).Select(word => word.Value).Union(Operations)];

    /// <summary>The last parts of the types of all problems: what stands behind a status, or in <see cref="ReplyProblems"/> before a title, where the status is left to a method.</summary>
    public static IEnumerable<string> Problems() => Node.GetTypes()
        .SelectMany(type => type.GetMethods(Own).Concat<MethodBase>(type.GetConstructors(Own)))
        .SelectMany(method => ProblemsIn(method, method.GetMethodBody()?.GetILAsByteArray() ?? []))
        .Concat(Node.GetTypes().Where(type => !type.ContainsGenericParameters)
            .SelectMany(type => type.GetFields(Own)).Where(field => field.IsStatic && field.FieldType == typeof(JsonForm)).Select(field => ((JsonForm)field.GetValue(null)!).Malformed))
        .Distinct();

    private static IEnumerable<string> ProblemsIn(MethodBase method, byte[] code)
    {
        for (var at = 0; at + 10 <= code.Length; at++)
        {
            if (TextAt(method, code, at) is { } name
                && ((at >= 5 && code[at - 5] == LoadNumber && BitConverter.ToInt32(code, at - 4) is >= 300 and < 600)
                    || (method.DeclaringType == typeof(ReplyProblems) && Name().IsMatch(name) && TextAt(method, code, at + 5) is [>= 'A' and <= 'Z', ..])))
            {
                yield return name;
            }
        }
    }

    /// <returns>Null: nothing loads a text there.</returns>
    private static string? TextAt(MethodBase method, byte[] code, int at) =>
        code[at] == LoadText && at + 5 <= code.Length && code[at + 4] == 0x70 ? method.Module.ResolveString(BitConverter.ToInt32(code, at + 1)) : null;

    private static ImmutableArray<string> Read()
    {
        using var file = new PEReader(File.OpenRead(Node.Location));
        var metadata = file.GetMetadataReader();
        var texts = ImmutableArray.CreateBuilder<string>();
        for (var text = metadata.GetNextHandle(default(UserStringHandle)); !text.IsNil; text = metadata.GetNextHandle(text))
        {
            texts.Add(metadata.GetUserString(text));
        }

        return texts.ToImmutable();
    }

    [GeneratedRegex("^[a-z][a-z0-9-]*$")]
    private static partial Regex Name();

    [GeneratedRegex("[A-Za-z][A-Za-z0-9]*")]
    private static partial Regex Word();
}
