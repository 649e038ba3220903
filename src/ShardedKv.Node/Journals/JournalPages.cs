using System.Text;
using System.Text.Unicode;
using Google.Protobuf;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Persistence;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Node.Journals;

/// <summary>Reads the documents of <see cref="JournalRoutes"/> from a journal of Akka.Persistence.</summary>
/// <remarks>Payloads stay bytes, so no type is ever loaded for them.</remarks>
/// <param name="store">The store as the caller may use it. It gets one request at a time.</param>
/// <param name="timeout">For each request to the store.</param>
internal sealed class JournalPages(IKvStore store, string name, TimeSpan timeout, CancellationToken cancellation)
{
    public const int IdBytesMax = JournalKeys.IdBytesMax;

    public const string NameRule = JournalSettings.NameRule;

    public static bool IsName(string name) => JournalSettings.IsName(name);

    /// <param name="after">Null for the first page.</param>
    public Task<(PersistenceIdsDocument? Page, Problem? Problem)> IdsAsync(string prefix, string? after, int count) =>
        ReadAsync(async journal =>
        {
            var ids = await journal.IdPageAsync(prefix, after, count + 1).ConfigureAwait(false);
            return new PersistenceIdsDocument
            {
                JournalExists = true,
                Ids = [.. ids.Take(count).Select(DocumentOf)],
                Next = ids.Count > count ? ids[count - 1].Id : null,
            };
        });

    public Task<(EventsDocument? Page, Problem? Problem)> EventsAsync(string id, long from, int count) =>
        ReadAsync(async journal =>
        {
            if (await journal.HighestAsync(id).ConfigureAwait(false) is not { } highest)
            {
                return new EventsDocument();
            }

            var events = await journal.EventPageAsync(id, from, count).ConfigureAwait(false);
            var last = events.Count > 0 ? events[^1].SequenceNr : highest;
            return new EventsDocument
            {
                HighestSequenceNr = Math.Max(highest, last),
                Events = [.. events.Select(one => DocumentOf(one.SequenceNr, one.Event))],
                Next = last < highest ? last + 1 : null,
            };
        });

    private static PersistenceIdDocument DocumentOf((string Id, long Highest) head) =>
        new() { Id = head.Id, HighestSequenceNr = head.Highest };

    private static EventDocument DocumentOf(long sequenceNr, StoredEvent? stored)
    {
        if (stored is null)
        {
            return new EventDocument { SequenceNr = sequenceNr, Large = true };
        }

        // An event that was copied from another plugin can have any number as its timestamp.
        var ticks = Math.Clamp(stored.Timestamp, 0, DateTimeOffset.MaxValue.Ticks);
        var (text, base64) = BytesJson.Split(BeginningOf(stored.Payload.Memory));
        return new EventDocument
        {
            SequenceNr = sequenceNr,
            Timestamp = new DateTimeOffset(ticks, TimeSpan.Zero),
            Manifest = stored.AdapterManifest.Length > 0 ? stored.AdapterManifest : stored.Type?.Manifest,
            SerializerId = stored.Type?.SerializerId,
            Tags = [.. stored.Tags],
            PayloadBytes = stored.Payload.Length,
            Payload = text,
            Payload64 = base64,
        };
    }

    /// <summary>Text is cut between characters, so that it stays text.</summary>
    private static ReadOnlyMemory<byte> BeginningOf(ReadOnlyMemory<byte> payload)
    {
        var beginning = payload[..Math.Min(payload.Length, JournalRoutes.PayloadBytesMax)];
        if (Utf8.IsValid(beginning.Span) || !Utf8.IsValid(payload.Span))
        {
            return beginning;
        }

        Rune.DecodeLastFromUtf8(beginning.Span, out _, out var incomplete);
        return beginning[..^incomplete];
    }

    /// <returns>An empty page if there is no such journal.</returns>
    public Task<(T? Page, Problem? Problem)> ReadAsync<T>(Func<JournalBrowser, Task<T>> read)
        where T : class, new() => TryAsync(async calls =>
            await JournalBrowser.OpenAsync(calls, name).ConfigureAwait(false) is { } journal
                ? await read(journal).ConfigureAwait(false)
                : new T());

    public async Task<(T? Page, Problem? Problem)> TryAsync<T>(Func<StoreCalls, Task<T>> read)
        where T : class
    {
        try
        {
            return (await read(new StoreCalls(store, timeout, cancellation)).ConfigureAwait(false), null);
        }
        catch (KvPersistenceException failure) when (failure.Reply is { } reply)
        {
            return (null, ReplyProblems.Of(reply));
        }
        catch (IOException failure) when (failure is KvPersistenceException or InvalidProtocolBufferException)
        {
            return (null, new Problem(ProblemTypes.FeatureLevel, $"The journal cannot be read. {failure.Message}"));
        }
    }
}
