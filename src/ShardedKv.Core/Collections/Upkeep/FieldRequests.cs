using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using Part = System.ReadOnlyMemory<byte>[][];

namespace ShardedKv.Core.Collections;

/// <summary>Lets a repair ask the running application for the fields of a value before it stores that. Only the
/// application has the functions of the indexes, and a unique field must be reserved by the same write.</summary>
/// <remarks>The store is their only link. A question is a row that the first program to see it replaces with its
/// answer. All such rows are in one shard, so that a program watches no other.</remarks>
internal sealed class FieldRequests(CollectionStore store)
{
    /// <summary>How long a repair waits for an answer.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>A question or an answer is larger only if it is about a single value.</summary>
    private const int RowBytesMax = 256 << 10;

    private const byte Question = (byte)'q';
    private const byte Fields = (byte)'f';
    private const byte Failure = (byte)'e';

    private static readonly RetryPolicy Polls = new() { PauseMax = TimeSpan.FromMilliseconds(100) };

    private readonly Key _start = store.Keys.FieldRequests;

    /// <returns>For each value, its fields in those of the definition's indexes that the program has. The list ends
    /// early if no program answers.</returns>
    /// <exception cref="KvValueException">The program cannot read a value, or cannot compute a field.</exception>
    public async Task<List<List<IndexFields>>> AskAsync(
        StoredCollection definition, IReadOnlyList<(Key Id, ReadOnlyMemory<byte> Payload)> values,
        CancellationToken cancellation)
    {
        List<List<IndexFields>> known = [];
        while (known.Count < values.Count)
        {
            var question = Encode(
                Question, values.Skip(known.Count).Select(Part (one) => [[one.Id.Memory, one.Payload]]));
            if (await ExchangeAsync(question, cancellation).ConfigureAwait(false) is not { } answer)
            {
                break;
            }

            var parts = Decode(answer);
            known.AddRange(answer.Span[0] == Failure
                ? throw new KvValueException(TextOf(parts[0][0][0]))
                : parts.Select(List<IndexFields> (lists) =>
                [
                    .. from index in definition.Indexes
                       from list in lists
                       where TextOf(list[0]) == index.Name && TextOf(list[1]) == index.Kind
                       select new IndexFields(index, [.. list.Skip(2).Select(field => Key.Of(field))]),
                ]));
        }

        return known;
    }

    /// <summary>Answers the questions about a collection until it is cancelled or fails.</summary>
    public async Task AnswerAsync<T>(KvCollection<T> collection, CancellationToken cancellation)
    {
        var own = collection.Indexes.Aggregate(
            new StoredCollection(1, []), (next, index) => next.With(index.Name, index.Kind, isComplete: true));
        await foreach (var news in store.Whole.WatchAsync(new Watch(KeyRange.Prefix(_start)), null, cancellation)
            .ConfigureAwait(false))
        {
            await Task.WhenAll(
                from change in news.Changes
                where change.Value is { Span: [Question, ..] }
                select WriteAsync(
                    [new(change.Key, new IfRevision(change.Revision))], change.Key, AnswerTo(change.Value!.Value),
                    cancellation)).ConfigureAwait(false);
        }

        byte[] AnswerTo(ReadOnlyMemory<byte> question)
        {
            try
            {
                return Encode(Fields, Decode(question).Select(part => FieldsOf(Key.Of(part[0][0]), part[0][1])));
            }
            catch (KvException failure)
            {
                return Encode(Failure, [[[BytesOf(failure.Message)]]]);
            }
        }

        Part FieldsOf(Key id, ReadOnlyMemory<byte> payload)
        {
            var known = collection.Compute(store, id, own.ValueOf(id, payload, []), [.. own.Indexes]);
            CollectionWriter.Checked(store, own, id, payload, known);
            return [.. known.Select(ReadOnlyMemory<byte>[] (one) =>
                [BytesOf(one.Index.Name), BytesOf(one.Index.Kind), .. one.Fields.Select(field => field.Memory)])];
        }
    }

    private async Task<ReadOnlyMemory<byte>?> ExchangeAsync(byte[] question, CancellationToken cancellation)
    {
        var key = Key.Of((byte[])[.. _start.Span, .. Guid.NewGuid().ToByteArray()]);
        await WriteAsync([], key, question, cancellation).ConfigureAwait(false);
        Found? row = null;
        for (var polls = new RetryLoop(Polls, Patience); row is null or { Value.Span: [Question, ..] };)
        {
            if (polls.NextPause() is not { } pause)
            {
                return null;
            }

            await Task.Delay(pause, cancellation).ConfigureAwait(false);
            row = await store.Whole.ReadAsync(key, cancellation).ConfigureAwait(false);
        }

        await store.Whole.SendAsync(new Transaction([], [new Delete(key)], []), cancellation).ConfigureAwait(false);
        return row.Value;
    }

    private static byte[] BytesOf(string text) => Encoding.UTF8.GetBytes(text);

    private static string TextOf(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    /// <summary>A row is its kind, followed by a part for each of the first values.</summary>
    private static byte[] Encode(byte kind, IEnumerable<Part> parts)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(kind);
        foreach (var part in parts)
        {
            var start = bytes.Length;
            writer.Write7BitEncodedInt(part.Length);
            foreach (var list in part)
            {
                writer.Write7BitEncodedInt(list.Length);
                foreach (var item in list)
                {
                    writer.Write7BitEncodedInt(item.Length);
                    writer.Write(item.Span);
                }
            }

            if (bytes.Length > RowBytesMax && start > sizeof(byte))
            {
                bytes.SetLength(start);
                break;
            }
        }

        return bytes.ToArray();
    }

    private static List<Part> Decode(ReadOnlyMemory<byte> row)
    {
        using var reader = new BinaryReader(new MemoryStream(row[1..].ToArray()));
        List<Part> parts = [];
        while (reader.BaseStream.Position < reader.BaseStream.Length)
        {
            parts.Add(Many(() => Many(ReadOnlyMemory<byte> () => reader.ReadBytes(reader.Read7BitEncodedInt()))));
        }

        return parts;

        T[] Many<T>(Func<T> read) => [.. Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => read())];
    }

    private async Task WriteAsync(Compare[] comparisons, Key key, byte[] row, CancellationToken cancellation) =>
        await store.Whole.SendAsync(
            new Transaction([.. comparisons], [new Put(key, row) { ExpiresAfter = 2 * Patience }], []), cancellation)
            .ConfigureAwait(false);
}
