using System.Buffers;
using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json;
using ShardedKv.Cli.Terminal;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Cli.Persistence;

/// <summary><c>skv persistence-ids</c>: lists the persistent actors of a journal.</summary>
internal static class PersistenceIdsVerb
{
    private const int PrintedBytes = 64 * 1024;

    public static Command Create()
    {
        var prefix = new Argument<string?>("prefix")
        {
            Description = "Only IDs with this prefix. By default all IDs are listed.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var json = new Option<bool>("--json") { Description = "Print each ID as a line of JSON." };
        var journal = new JournalOptions();
        var command = new Command(
            "persistence-ids",
            "Print the persistence IDs of Akka.Persistence in order. Each line has an ID, a tab and its highest sequence "
            + "number. Exit code 1 if the store has no such journal.")
        {
            prefix,
            json,
        };
        journal.AddTo(command);
        command.SetAction((arguments, cancellation) =>
        {
            var start = arguments.GetValue(prefix) ?? "";
            return Encoding.UTF8.GetByteCount(start) > JournalKeys.IdBytesMax
                ? throw new UsageException($"The prefix is longer than any persistence ID, which has at most {JournalKeys.IdBytesMax} bytes.")
                : journal.RunAsync(arguments, browser => PrintAsync(browser, start, arguments.GetValue(json)), cancellation);
        });
        return command;
    }

    private static async Task<ExitCode> PrintAsync(JournalBrowser journal, string prefix, bool isJson)
    {
        var text = new ArrayBufferWriter<byte>();
        await foreach (var (id, highest) in journal.IdsAsync(prefix).ConfigureAwait(false))
        {
            Write(text, id, highest, isJson);
            if (text.WrittenCount >= PrintedBytes)
            {
                await Output.BytesAsync(text.WrittenMemory).ConfigureAwait(false);
                text.Clear();
                if (Output.HasNoReader)
                {
                    break;
                }
            }
        }

        await Output.BytesAsync(text.WrittenMemory).ConfigureAwait(false);
        return ExitCode.Ok;
    }

    private static void Write(ArrayBufferWriter<byte> text, string id, long highest, bool isJson)
    {
        if (isJson)
        {
            using var json = new Utf8JsonWriter(text);
            json.WriteStartObject();
            json.WriteString("persistenceId", id);
            json.WriteNumber("highestSequenceNr", highest);
            json.WriteEndObject();
        }
        else
        {
            PrintableText.Write(text, Encoding.UTF8.GetBytes(id));
            text.Write(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"\t{highest}")));
        }

        text.Write("\n"u8);
    }
}
