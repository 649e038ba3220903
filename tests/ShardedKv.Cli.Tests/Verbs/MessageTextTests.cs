using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>Input that a message repeats cannot control the terminal or flood it.</summary>
public sealed class MessageTextTests
{
    [SkippableTheory]
    [InlineData("""printf '%s' '{"key":"a","value":"b","\u001b[2Jx":1}' | skv put-many""")]
    [InlineData("""printf '%s' '{"\u001b[2Jx":[]}' | skv transaction""")]
    [InlineData("""printf '[{"op":"%0500000d"}]' 0 | skv batch""")]
    [InlineData("""skv drain $'\e[2Jx'""")]
    [InlineData("""skv $'\e[2Jx'""")]
    [InlineData("""skv get k $'--\e[2Jx'""")]
    [InlineData("""skv put k -f $'\e[2Jx'""")]
    [InlineData("""skv restore --from $'\e[2Jx'""")]
    [InlineData("""skv repair $'\e[2Jx'""")]
    [InlineData("""skv node --config $'\e[2Jx'""")]
    public async Task A_message_has_no_control_characters_and_is_short(string line)
    {
        await using var store = await StoreInProcess.StartAsync(1);
        using var skv = new Skv();
        skv.Environment["SKV_ADDRESS"] = $"{store.Address.Host}:{store.Address.Port}";

        var (code, output, error) = await skv.BashAsync(line);

        Assert.NotEqual(0, code);
        Assert.StartsWith("skv: ", error, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', output + error);
        Assert.InRange(error.Length, 1, 1000);
    }

    [SkippableTheory, InlineData("2>&-"), InlineData("2>/dev/full")]
    public async Task A_message_that_cannot_be_written_does_not_change_the_exit_code(string redirection)
    {
        await using var store = await StoreInProcess.StartAsync(1);
        using var skv = new Skv();
        skv.Environment["SKV_ADDRESS"] = $"{store.Address.Host}:{store.Address.Port}";

        Assert.Equal((1, "", ""), await skv.BashAsync($"skv get absent {redirection}"));
    }

    [Fact]
    public void Invisible_characters_are_escaped_and_other_text_stays() => Assert.Equal(
        @"'\x1b[2J\r\nskv:\t\u009b\u202e' ключ 😀 C:\dir",
        MessageText.Line("'\e[2J\r\nskv:\t\u009b\u202e' ключ 😀 C:\\dir"));

    [Theory, InlineData("x"), InlineData("x "), InlineData("😀"), InlineData("\e")]
    public void A_long_quotation_loses_its_middle_and_the_remedy_stays(string piece)
    {
        var line = MessageText.Line($"The op '{string.Concat(Enumerable.Repeat(piece, 10_000))}' is unknown. Use get.");

        Assert.InRange(line.Length, 1, MessageText.LineLengthMax);
        Assert.Matches(@"^The op '.+\[\.\.\.\].+' is unknown\. Use get\.$", line);
        Assert.DoesNotContain(System.Text.Rune.ReplacementChar, line.EnumerateRunes());
    }

    [Fact]
    public void The_longest_idempotency_key_stays_whole()
    {
        var message = $"Repeat it with --idempotency-key {new string('k', 255)} to find out.";

        Assert.Equal(message, MessageText.Line(message));
    }

    [Fact]
    public void A_report_keeps_its_lines_and_tabs() => Assert.Equal("a\tb\n\\x1b\n", MessageText.Report("a\tb\n\e\n"));
}
