using System.Text;
using ShardedKv.Cli.Terminal;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Cli.Import;

/// <summary>The fields that a row of any format can have.</summary>
internal enum Field
{
    Key,
    Key64,
    Value,
    Value64,
    ExpiresAfterMs,
    Ttl,
    Offset,
    LargeBytes,
    Revision,

    // etcd
    CreateRevision,
    ModRevision,
    Version,
    Lease,

    // Consul
    Flags,
    Namespace,
    Partition,
    Session,
    LockIndex,
    CreateIndex,
    ModifyIndex,
}

/// <summary>One JSON object or CSV row, before its fields are interpreted.</summary>
/// <param name="line">On which it begins, from 1.</param>
internal sealed class InputRecord(long line)
{
    /// <summary>The largest record. It has room for a value of 24 MiB in base64.</summary>
    public const int BytesMax = 32 * 1024 * 1024;

    private static readonly Dictionary<string, Field> Names = new(
        [
            .. Enum.GetValues<Field>().Select(field => KeyValuePair.Create(field.ToString(), field)),
            KeyValuePair.Create("expiresAfter", Field.Ttl),
        ],
        StringComparer.OrdinalIgnoreCase);

    private static readonly int FieldCount = Enum.GetValues<Field>().Length;

    private readonly byte[]?[] _fields = new byte[FieldCount][];

    public long Line => line;

    /// <summary>The first thing that its reader found wrong. It is reported once the key is known.</summary>
    public string? Fault { get; set; }

    /// <summary>The field's text, in what should be UTF-8; null if the record does not have it.</summary>
    public byte[]? this[Field field]
    {
        get => _fields[(int)field];
        set => _fields[(int)field] = value;
    }

    /// <summary>Ignores letter case, spaces, hyphens and underscores.</summary>
    /// <returns>Null for an unknown name.</returns>
    public static Field? FieldNamed(string name) =>
        Names.TryGetValue(name, out var field)
        || Names.TryGetValue(string.Concat(name.Where(c => !char.IsWhiteSpace(c) && c is not ('-' or '_'))), out field)
            ? field
            : null;

    public static UsageException TooLong(long line, string advice = "") => new(
        $"Line {line} begins a row of more than {BytesMax >> 20} MiB. {advice}Store such a value with 'skv put -f'.",
        ExitCode.Refused);

    public static string Quote(ReadOnlySpan<byte> text) => $"'{Excerpt(Encoding.UTF8.GetString(text))}'";
}
