using System.Buffers.Text;
using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Inspection;

/// <summary>An optional prefix of keys or of locks' names.</summary>
internal sealed class PrefixArgument(string description)
{
    public Argument<string> Argument { get; } = new("prefix")
    {
        Description = description,
        DefaultValueFactory = _ => "",
    };

    /// <summary>The parameter of a query; its value is null without a prefix.</summary>
    public (string Name, string? Value) Read(ParseResult arguments) => (
        QueryNames.Prefix64,
        arguments.GetValue(Argument) is { Length: > 0 } text
            ? Base64Url.EncodeToString(SharedOptions.KeyOf(text, base64: false).Span)
            : null);

    /// <summary>" with this prefix" if one is given, for a sentence that says that nothing was found.</summary>
    public string Words(ParseResult arguments) => arguments.GetValue(Argument) is { Length: > 0 }
        ? " with this prefix"
        : "";

    /// <summary>The parameter that continues a listing; its value is null for the first page.</summary>
    public static (string Name, string? Value) After(Base64Bytes? next) =>
        (QueryNames.After64, next is null ? null : Base64Url.EncodeToString(next.Bytes.Span));
}
