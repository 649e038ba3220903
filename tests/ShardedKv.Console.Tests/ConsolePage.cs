using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace ShardedKv.Console.Tests;

/// <summary>A page of the console as a person uses it. Whatever a test does with it, it has to ask its own node alone, and no script may fail.</summary>
public sealed class ConsolePage : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _faults = new();

    public ConsolePage(IPage page, Uri node)
    {
        (Page, Node) = (page, node);
        page.Request += (_, request) => Check(request.Url.StartsWith(node.ToString(), StringComparison.Ordinal), $"asked {request.Url}");
        page.PageError += (_, error) => Check(false, error);

        // A browser reports an answer such as 412 as an error as well; the page says what it means.
        page.Console += (_, message) => Check(
            message.Type != "error" || message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal), $"{message.Type}: {message.Text}");
    }

    public IPage Page { get; }

    public Uri Node { get; }

    public ILocator Main => Page.Locator("main");

    public ILocator Dialog => Page.Locator("dialog");

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    public ILocator Field(string label) => Page.GetByLabel(label, new() { Exact = true });

    public ILocator Region(string name) => Page.GetByRole(AriaRole.Region, new() { Name = name, Exact = true });

    /// <summary>The row of a table that begins with this.</summary>
    public ILocator Row(string head) => Page.GetByRole(AriaRole.Row).Filter(new() { Has = Page.GetByRole(AriaRole.Rowheader, new() { Name = head, Exact = true }) });

    /// <summary>Of the key that is edited; ends when it is saved.</summary>
    public async Task SaveAsync(string value)
    {
        await Field("Value").FillAsync(value);
        await Button("Save").ClickAsync();
        await Assertions.Expect(Button("Edit")).ToBeVisibleAsync();
    }

    /// <summary>Ends with the picture that shows the text. An expectation looks again after up to a second.</summary>
    public Task SaysAsync(string text) => Page.WaitForFunctionAsync("text => document.body.innerText.includes(text)", text);

    public async ValueTask DisposeAsync()
    {
        await Page.CloseAsync();
        Assert.Empty(_faults);
    }

    private void Check(bool isRight, string fault)
    {
        if (!isRight)
        {
            _faults.Enqueue(fault);
        }
    }
}
