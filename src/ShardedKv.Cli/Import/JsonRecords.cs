using System.Text;
using System.Text.Json;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Cli.Import;

/// <summary>Finds the rows in JSON: objects that stand alone, in lists, or under "kvs" in an answer of etcd.</summary>
internal sealed class JsonRecords(JsonTokens tokens, ImportNotes notes)
{
    private const string Example = """{"key":"owner","value":"dave"}""";

    /// <summary>The record that is being read, or null between records.</summary>
    private InputRecord? _open;

    private string Name => Encoding.UTF8.GetString(tokens.Text ?? []);

    /// <exception cref="UsageException">The text is not JSON, or has something other than rows.</exception>
    public static IEnumerable<InputRecord> Read(Stream text, ImportNotes notes)
    {
        var reader = new JsonRecords(new JsonTokens(text), notes);
        using var records = reader.All().GetEnumerator();
        while (reader.MoveNext(records))
        {
            yield return records.Current;
        }
    }

    private bool MoveNext(IEnumerator<InputRecord> records)
    {
        try
        {
            return records.MoveNext();
        }
        catch (JsonException failure)
        {
            // The parser's own position counts from 0.
            var why = Excerpt(failure.Message.Split(" LineNumber:")[0], QuotationCharactersMax);
            var key = _open?[Field.Key];
            key = key is not null && notes.Format == ImportFormat.Etcd ? AnyBase64.Decode(key) : key;
            throw new UsageException(
                $"{ImportRow.PlaceOf((failure.LineNumber ?? 0) + 1, key)} is not valid JSON "
                + $"at byte {failure.BytePositionInLine + 1}: {why}");
        }
    }

    private IEnumerable<InputRecord> All()
    {
        while (tokens.Next() != JsonTokenType.None)
        {
            foreach (var record in tokens.Type == JsonTokenType.StartArray ? List() : RowOrAnswer())
            {
                yield return record;
            }
        }
    }

    private IEnumerable<InputRecord> List()
    {
        while (tokens.Next() != JsonTokenType.EndArray)
        {
            yield return Row(Begin());
        }
    }

    private IEnumerable<InputRecord> RowOrAnswer()
    {
        var line = Begin();
        return Name is "header" or "kvs" or "count" or "more" ? EtcdAnswer() : [Row(line)];
    }

    /// <summary>Goes to the first name of the object that begins here.</summary>
    /// <returns>The line on which it begins.</returns>
    private long Begin()
    {
        var line = tokens.Line;
        if (tokens.Type != JsonTokenType.StartObject)
        {
            throw new UsageException(
                $"Line {line} has {InputRecord.Quote(tokens.Text)} where an object such as {Example} should begin.");
        }

        tokens.Next();
        return line;
    }

    private IEnumerable<InputRecord> EtcdAnswer()
    {
        notes.Format = ImportFormat.Etcd;
        for (; tokens.Type == JsonTokenType.PropertyName; tokens.Next())
        {
            switch (Name, tokens.Next())
            {
                case ("kvs", JsonTokenType.StartArray):
                    foreach (var record in List())
                    {
                        // It marks the row as etcd's, even if somebody has removed its revisions.
                        record[Field.ModRevision] ??= [];
                        yield return record;
                    }

                    break;
                case ("more", JsonTokenType.True):
                    notes.Warn("etcd has more keys than this dump. Make it without --limit to get all of them.");
                    break;
                case ("header" or "count" or "more", _):
                    tokens.Skip();
                    break;
                case var (name, _):
                    throw new UsageException(
                        $"Line {tokens.Line} has the field '{Excerpt(name)}' in what began as an answer of etcd. "
                        + $"A row looks like {Example}.");
            }
        }
    }

    private InputRecord Row(long line)
    {
        var record = _open = new InputRecord(line);
        for (; tokens.Type == JsonTokenType.PropertyName; tokens.Next())
        {
            var name = Name;
            tokens.Next();
            var fault = Add(record, name);
            record.Fault ??= fault;
            tokens.Skip();
        }

        _open = null;
        return record;
    }

    /// <returns>What is wrong with the field at the current token, or null.</returns>
    private string? Add(InputRecord record, string name)
    {
        if (InputRecord.FieldNamed(name) is not { } field)
        {
            return $"has the unknown field '{Excerpt(name)}'. A row looks like {Example}, "
                + "and can have key64, value64, expiresAfterMs or ttl";
        }

        if (record[field] is not null)
        {
            return $"has the field '{Excerpt(name)}' twice";
        }

        if (tokens.Type is JsonTokenType.StartObject or JsonTokenType.StartArray)
        {
            return $"has an object or a list as its {Excerpt(name)}. "
                + "To store JSON, make it a string first, as jq '.value |= tojson' does";
        }

        // Flags show that the values are base64, even if they are null.
        record[field] = tokens.Type != JsonTokenType.Null ? tokens.Text : field == Field.Flags ? [] : null;
        return tokens.Text is null ? $"has a {Excerpt(name)} that is not valid Unicode" : null;
    }
}
