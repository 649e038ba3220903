using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Collections;

/// <param name="Number">Begins its entries. It is never reused, so the entries of a dropped index do no harm.</param>
/// <param name="Kind">The encoding of its field, and whether it is unique.</param>
internal sealed record StoredIndex(int Number, string Name, string Kind, bool IsComplete);

/// <summary>The definition of a collection. It is stored as text: a line with the format and the next number, and a
/// line for each index.</summary>
internal sealed record StoredCollection(int NextNumber, ImmutableArray<StoredIndex> Indexes)
{
    /// <returns>Null if nothing is stored.</returns>
    public static StoredCollection? Decode(ReadOnlyMemory<byte>? stored)
    {
        if (stored is not { } bytes)
        {
            return null;
        }

        string[][] lines = [.. Encoding.UTF8.GetString(bytes.Span).Split('\n').Select(line => line.Split('\t'))];
        return lines is [["1", var next], .. var indexes]
            ? new(NumberOf(next), [.. indexes.Select(IndexOf)])
            : throw new KvValueException("The collection has a format that this version cannot read. Upgrade it.");

        static int NumberOf(string text) => int.Parse(text, CultureInfo.InvariantCulture);
        static StoredIndex IndexOf(string[] line) => new(NumberOf(line[0]), line[1], line[2], bool.Parse(line[3]));
    }

    public StoredIndex? Find(string name) => Indexes.FirstOrDefault(index => index.Name == name);

    public void WriteTo(KvTransaction transaction, CollectionKeys keys)
    {
        var lines = Indexes.Select(index => $"\n{index.Number}\t{index.Name}\t{index.Kind}\t{index.IsComplete}");
        var bytes = Encoding.UTF8.GetBytes($"1\t{NextNumber}{string.Concat(lines)}");
        for (var copy = 0; copy < CollectionKeys.DefinitionCopies; copy++)
        {
            transaction.Write(keys.Definition(copy), bytes);
        }
    }
}

/// <summary>A value of a collection. It names its index entries, so they can be deleted by a program that can no longer
/// read the value, or computes its fields differently.</summary>
internal sealed record StoredValue(ReadOnlyMemory<byte> Payload, ImmutableArray<Key> Entries)
{
    private const int PayloadField = 1;
    private const int EntryField = 2;

    /// <returns>Null if nothing is stored.</returns>
    public static StoredValue? Decode(ReadOnlyMemory<byte>? stored)
    {
        if (stored is not { } bytes)
        {
            return null;
        }

        var reader = new WireReader(bytes);
        var payload = reader.TrySeek(PayloadField, out var type) ? reader.ReadBytes(type) : default;
        var entries = ImmutableArray.CreateBuilder<Key>();
        while (reader.TrySeek(EntryField, out type))
        {
            entries.Add(Key.Of(reader.ReadBytes(type)));
        }

        return new(payload, entries.ToImmutable());
    }

    public byte[] Encode()
    {
        var entryBytes = Entries.Sum(entry => WireWriter.SizeOfBytes(entry.Span.Length));
        var bytes = new byte[WireWriter.SizeOfMessage(Payload.Length) + entryBytes];
        var writer = new WireWriter(bytes);
        writer.Message(PayloadField, Payload.Length);
        writer.Raw(Payload.Span);
        foreach (var entry in Entries)
        {
            writer.Bytes(EntryField, entry.Span);
        }

        return bytes;
    }
}
