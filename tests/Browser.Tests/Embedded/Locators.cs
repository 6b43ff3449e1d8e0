namespace AspireElection.Tests.Embedded;

/// <summary>Finds and checks what a user sees on a page.</summary>
internal static class Locators
{
    private const float TimeoutMs = 30_000;

    public static ILocator Button(this IPage page, string name) =>
        page.GetByRole(AriaRole.Button, new() { Name = name });

    public static Task ShowsAsync(this ILocator locator, string text) =>
        Assertions.Expect(locator).ToContainTextAsync(text, new() { Timeout = TimeoutMs });

    public static Task OmitsAsync(this ILocator locator, string text) =>
        Assertions.Expect(locator).Not.ToContainTextAsync(text, new() { Timeout = TimeoutMs });

    public static Task HasCountAsync(this ILocator locator, int count) =>
        Assertions.Expect(locator).ToHaveCountAsync(count, new() { Timeout = TimeoutMs });

    public static Task IsEmptyAsync(this ILocator locator) =>
        Assertions.Expect(locator).ToBeEmptyAsync(new() { Timeout = TimeoutMs });
}
