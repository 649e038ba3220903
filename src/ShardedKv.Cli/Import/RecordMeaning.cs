using System.Globalization;
using System.Text;
using System.Text.Json;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Import;

/// <summary>Interprets the records of one input.</summary>
/// <remarks>The first record decides the format for all. Otherwise a row of Consul's that had lost its flags would have
/// its base64 stored as text.</remarks>
/// <param name="given">The format that the user has named, or null.</param>
internal sealed class RecordMeaning(ImportFormat? given, bool isCsv, ImportNotes notes)
{
    /// <summary>Shorter values are too often valid base64 by chance.</summary>
    private const int Base64BytesMin = 4;

    private static readonly Field[] OfEtcd = [Field.CreateRevision, Field.ModRevision, Field.Lease, Field.Version];

    private static readonly Field[] OfConsul =
    [
        Field.Flags, Field.LockIndex, Field.CreateIndex, Field.ModifyIndex,
        Field.Session, Field.Namespace, Field.Partition,
    ];

    private static readonly Field[] Foreign = [.. OfEtcd, .. OfConsul];

    private ImportFormat? _format;
    private InputRecord _record = new(0);
    private byte[]? _key;
    private (long Rows, long Values, long LikeBase64) _seen;

    /// <exception cref="UsageException">The record is not a valid row.</exception>
    public ImportRow RowOf(InputRecord record)
    {
        (_record, _key) = (record, null);
        notes.Format = _format ??= given ?? Detect();
        _key = Bytes(Field.Key, Field.Key64, isBase64: _format == ImportFormat.Etcd);
        if (record.Fault is { } fault)
        {
            throw Wrong(fault);
        }

        if (!Key.TryOf(_key ?? throw Wrong("has no key"), out var key))
        {
            throw Wrong($"has a key of {_key.Length} bytes; a key must have 1 to {Key.BytesMax} bytes");
        }

        var isForeign = _format is ImportFormat.Etcd or ImportFormat.Consul;
        var value = Bytes(Field.Value, Field.Value64, isBase64: isForeign)
            ?? (isForeign ? [] : throw Wrong("has no value. For an empty one, write \"value\":\"\""));
        Note(value, isForeign);
        return new ImportRow(record.Line, new Put(key, value) { ExpiresAfter = Expiry() }, PartOf(value));
    }

    /// <exception cref="UsageException">The rows as a whole are probably not what the user means.</exception>
    public void CheckEnd()
    {
        if (_seen.Rows == 0)
        {
            notes.Warn("The input has no rows. Check that the command which wrote it has succeeded.");
        }

        if (given is null && _format == ImportFormat.Etcd && _seen is { Rows: > 0, Values: 0 })
        {
            throw new UsageException(
                "No key of this etcd dump has a value, as if it were made with --keys-only. "
                + "To set all of these keys to empty values, add --format etcd.");
        }

        if (given is null && _seen.Values > 0 && _seen.LikeBase64 == _seen.Values)
        {
            notes.Warn(
                "Every value looks like base64, but is imported as text. "
                + "To decode the values, name their field value64 instead of value.");
        }
    }

    private ImportFormat Detect() =>
        Has(Field.CreateRevision) || Has(Field.ModRevision) ? ImportFormat.Etcd
        : isCsv ? ImportFormat.Csv
        : Has(Field.Flags) ? ImportFormat.Consul
        : ImportFormat.Json;

    private void Note(byte[] value, bool isForeign)
    {
        _seen.Rows++;
        var mayBeBase64 = !isForeign && !Has(Field.Value64) && !Has(Field.Revision) && _seen.LikeBase64 == _seen.Values;
        if (value.Length > 0)
        {
            _seen.LikeBase64 += mayBeBase64 && IsEncodedText(value) ? 1 : 0;
            _seen.Values++;
        }

        if (isCsv && _key is [(byte)' ', ..] or [.., (byte)' '])
        {
            Warn("Spaces at the ends of a key are imported as part of the key.");
        }

        foreach (var field in Foreign)
        {
            if (Has(field))
            {
                NoteForeign(field, isForeign);
            }
        }
    }

    private void NoteForeign(Field field, bool isForeign)
    {
        if (!isForeign && !isCsv)
        {
            var store = OfEtcd.Contains(field) ? "etcd" : "consul";
            throw Wrong(
                $"has the field {NameOf(field)}, but the file is read as plain JSON. "
                + $"If it is a dump of {store}, whose values are base64, add --format {store}");
        }

        var isDefault = _record[field] is [] or [(byte)'0'] || _record[field].AsSpan().SequenceEqual("default"u8);
        var warning = field switch
        {
            _ when !isForeign => $"The column {NameOf(field)} is not imported, and the values are read as text.",
            _ when isDefault => null,
            Field.Lease => "etcd's leases cannot be imported, so their keys will not expire. Use 'skv expire' on them.",
            Field.Flags => "Consul's flags cannot be imported.",
            Field.Session => "Consul's sessions cannot be imported, so their keys are not locked.",
            Field.Namespace or Field.Partition => "Consul's namespaces and partitions are not imported; only keys are.",
            _ => null,
        };
        if (warning is not null)
        {
            Warn(warning);
        }
    }

    private static bool IsEncodedText(byte[] value) => value.Length >= Base64BytesMin && value.Length % 4 == 0
        && !value.Contains((byte)' ') && AnyBase64.Decode(value) is { } decoded
        && (value[^1] == '=' || !decoded.AsSpan().ContainsAnyExceptInRange((byte)' ', (byte)'~'));

    /// <returns>Null if the record has neither field of the pair.</returns>
    private byte[]? Bytes(Field plain, Field encoded, bool isBase64) => (_record[plain], _record[encoded]) switch
    {
        ({ Length: > 0 }, { Length: > 0 }) => throw Wrong($"has both {NameOf(plain)} and {NameOf(encoded)}"),
        (null or [], { } text) => Decoded(encoded, text),
        ({ } text, _) when isBase64 => Decoded(plain, text),
        var (text, _) => text,
    };

    /// <summary>In CSV an apostrophe keeps a spreadsheet from taking base64 for a formula.</summary>
    private byte[] Decoded(Field field, byte[] text) =>
        AnyBase64.Decode(isCsv && text is [(byte)'\'', ..] ? text.AsSpan(1) : text)
        ?? throw Wrong($"has a {NameOf(field)} that is not base64: {InputRecord.Quote(text)}");

    private TimeSpan? Expiry()
    {
        var milliseconds = Number(Field.ExpiresAfterMs, 1, (long)ExpiryBounds.Max.TotalMilliseconds);
        if (_record[Field.Ttl] is not { Length: > 0 } text)
        {
            return JsonFields.ExpiryOf(milliseconds);
        }

        return milliseconds is not null
            ? throw Wrong("has both expiresAfterMs and ttl")
            : DurationOption.Read(Encoding.UTF8.GetString(text).Trim(), ExpiryBounds.Max) ?? throw Wrong(
                $"has the ttl {InputRecord.Quote(text)}; it must be a time with a unit, such as 30s or 1h30m");
    }

    private (long Offset, long Whole)? PartOf(byte[] value) =>
        (Number(Field.Offset, 0, long.MaxValue), Number(Field.LargeBytes, 1, long.MaxValue)) switch
        {
            (null, null) when !ObjectHead.IsHead(value) => null,
            (null, _) => throw Wrong(
                "has only the placeholder that 'skv scan' prints for a large value. Make the file with 'skv export'"),
            (_, null) => throw Wrong("has an offset, but no largeBytes"),
            ({ } offset, { } whole) when value.Length > 0 && value.Length <= whole - offset => (offset, whole),
            _ => throw Wrong("has a part that is empty, or does not fit into largeBytes"),
        };

    /// <summary>It also takes 600000.0 and 6e5, as programs write them.</summary>
    private long? Number(Field field, long min, long max)
    {
        if (_record[field] is not { Length: > 0 } text)
        {
            return null;
        }

        // A spreadsheet of another country writes sixty thousand as 60.000.
        var mayBeGrouped = isCsv && text is [.., (byte)'.', _, _, _];
        return decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && decimal.IsInteger(number) && number >= min && number <= max && !mayBeGrouped
            ? (long)number
            : throw Wrong(
                $"has the {NameOf(field)} {InputRecord.Quote(text)}; it must be a whole number from {min} to {max}, "
                + "without separators");
    }

    private bool Has(Field field) => _record[field] is not null;

    private static string NameOf(Field field) => JsonNamingPolicy.CamelCase.ConvertName(field.ToString());

    private void Warn(string text) => notes.Warn(text, _record.Line, _key);

    private UsageException Wrong(string fault) => new($"{ImportRow.PlaceOf(_record.Line, _key)} {fault}.");
}
