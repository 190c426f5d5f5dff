// Leads from the endpoint's own address to the page. Unlike a refresh, it keeps the view that a link names.

location.replace('queueui/index.html' + location.hash);
